"""Fills the materialized views. PostgreSQL runs a refresh as the view's owner, and keeps its code from changing the role."""
from hapg_agent.database.staging import Staging, attempt
from hapg_agent.importer.catalog import MATERIALIZED_VIEWS
from hapg_agent.importer.parameters import NAMES
from hapg_agent.postgres.session import Session


class Views:
    def __init__(self, source: Session, staging: Staging, warnings: list[str]) -> None:
        self._staging, self._warnings = staging, warnings
        self._views = source.column(MATERIALIZED_VIEWS)
        superusers = staging.admin.column('SELECT rolname FROM pg_roles WHERE rolsuper')
        self._of_superusers = source.column(
            "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'm' AND pg_get_userbyid(relowner) = ANY (%s)", superusers,
        )

    def refresh_as_loader(self) -> None:
        """A superuser's view may call any role's functions. It may also read the other views, so those are filled temporarily."""
        for view in self._views if self._of_superusers else []:
            with self._staging.loader() as loader:
                if (error := attempt(loader, f'REFRESH MATERIALIZED VIEW {view}')) and view in self._of_superusers:
                    self._warn(view, error)

    def refresh_as_owners(self) -> None:
        admin = self._staging.admin
        with self._staging.loader() as loader:
            values = {name: loader.value(f'SHOW {name}') for name in [*NAMES, 'search_path']} | {'row_security': 'on'}
        settings = ', '.join(f"set_config('{name}', {admin.literal(value)}, true)" for name, value in values.items())
        for view in self._views:
            if view not in self._of_superusers:
                # The loader may have seen rows that the owner cannot read.
                admin.run(f'REFRESH MATERIALIZED VIEW {view} WITH NO DATA')
                if error := attempt(admin, f'SELECT {settings}; REFRESH MATERIALIZED VIEW {view}; ANALYZE {view}'):
                    self._warn(view, error)

    def _warn(self, view: str, error: str) -> None:
        self._warnings.append(f'the materialized view {view} is not populated: {error}')
