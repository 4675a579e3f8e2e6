"""Restores the schemas in a temporary server, with the code that makes the real copy."""
import contextlib
import copy
import tempfile
from collections.abc import Iterator
from pathlib import Path

from hapg_agent import declared
from hapg_agent.common.server import IsolatedServer
from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import quote
from hapg_agent.common.system import Failure, describe
from hapg_agent.copying import catalog
from hapg_agent.importer import bulk, differences, fence, ownership, parameters, roles
from hapg_agent.importer.findings import Findings
from hapg_agent.importer.settings import Database, Settings
from hapg_agent.importer.sql import Server

COPIED = ['shared_preload_libraries', 'max_locks_per_transaction']
OPTIONS = {
    'fsync': 'off', 'full_page_writes': 'off', 'shared_buffers': '32MB', 'min_wal_size': '2MB', 'max_wal_size': '64MB',
    'max_worker_processes': '0', 'lc_monetary': 'C.UTF-8', 'lc_numeric': 'C.UTF-8', 'lc_time': 'C.UTF-8', 'timezone': 'Etc/UTC',
    'default_text_search_config': 'pg_catalog.english',
}


def check(settings: Settings, source: Server, changes: list[declared.Change] | None, found: Findings) -> None:
    """The changes are the manifest's memberships, schemas and grants. If they are given, the trial also finds the differences."""
    with server(settings, source) as target:
        for database in settings.databases:
            try:
                restore(settings, source, target, database, changes, found)
            except (Failure, Error) as error:
                if 'No space left on device' in str(error):
                    found.notes.append(f'The schema of {database.name} is too large for a trial restore, so the copy may fail later.')
                else:
                    found.obstacles.append(f'The trial restore of the schema of {database.name} failed: {describe(error)}.')


@contextlib.contextmanager
def server(settings: Settings, source: Server) -> Iterator[Server]:
    # Extensions may need their libraries and their own parameters.
    needed = {name: value for name, value in settings.parameters.items() if '.' in name or name in COPIED}
    with tempfile.TemporaryDirectory(dir='/var/tmp') as directory:
        isolated = IsolatedServer(settings.version, Path(directory, 'data'), settings.superuser, needed | OPTIONS)
        isolated.initialize('--wal-segsize=1')
        with isolated.running():
            started = Server(False, 'template1', host=str(isolated.directory), user=settings.superuser, password='')
            with source.connect() as origin, started.connect() as session:
                names = {*origin.column("SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_'"), *(d.owner for d in settings.databases)}
                for name in names - {settings.superuser}:
                    session.run(f'CREATE ROLE {quote(name)}')
                roles.Copy(origin, session, settings, []).roles()
            yield started
            # A clean shutdown would fail if the directory is full.
            isolated.stop(immediately=True)


def restore(
    settings: Settings, source: Server, target: Server, database: Database, changes: list[declared.Change] | None, found: Findings,
) -> None:
    with target.connect() as session, source.connect() as origin:
        bulk.recreate(session, database)
        try:
            roles.Copy(origin, session, settings, []).access(database, fence.read_access(origin, database))
            values, notes = parameters.copy(source, target, settings, database)
            source = copy.copy(source)
            source.defaults = target.defaults = lambda _: values
            with source.connect(database) as reader, target.connect(database) as writer:
                reader.begin_snapshot()
                notes += bulk.Copy(source, target, database, lambda _: None).run(reader, None, lambda _: None)
                ownership.transfer(reader, writer, settings, ownership.replaced(found.superusers, settings, database), database)
                for view in reader.column(catalog.MATERIALIZED_VIEWS):
                    refresh(writer, view)
                declared.apply(session, changes or [])
                declared.apply(writer, changes or [], database.name)
            found.notes += notes
            if changes is not None:
                found.differences |= differences.find(settings, source, target, database)
        finally:
            session.run(f'DROP DATABASE {quote(database.name)} WITH (FORCE)')


def refresh(session: Session, view: str) -> None:
    """Only missing objects and privileges count, because empty tables can explain other errors."""
    try:
        session.run(f"SET LOCAL statement_timeout = '5s'; SET LOCAL row_security = on; REFRESH MATERIALIZED VIEW {view}")
    except Error as error:
        if (error.pgcode or '42').startswith('42'):
            raise Failure(bulk.with_hint(f'{view} cannot be refreshed: {describe(error)}')) from error
