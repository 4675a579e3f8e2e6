"""Gives the objects of the copy their owners, privileges, comments and settings. These statements evaluate no expression."""
import dataclasses

from hapg_agent.common.session import Session
from hapg_agent.database.differences import Differences
from hapg_agent.database.live import STAGING
from hapg_agent.database.script import Entry
from hapg_agent.database.staging import TABLESPACES, Staging, attempt

# PostgreSQL allows only built-in types and functions in a publication's row filter.
PROPERTIES = (
    'GRANT|REVOKE|SET SESSION AUTHORIZATION|COMMENT ON|SECURITY LABEL|ALTER (DATABASE|ROLE|DEFAULT PRIVILEGES|PUBLICATION)'
    '|CREATE (PUBLICATION|USER MAPPING)'
)
LAST = r'(CREATE|COMMENT ON|SECURITY LABEL FOR \S+ ON) EVENT TRIGGER'
# An owner can grant these to itself again, but the guard rejects that.
ROW_ACCESS = 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE'
TABLES = "SELECT oid::regclass::text, relowner::regrole::text FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm', 'f')"
# Before version 17, a multirange type does not follow the owner of its range type.
MULTIRANGES = """
    SELECT oid::regtype::text, typowner::regrole::text FROM pg_type
    WHERE typtype = 'm' AND oid >= 16384 AND current_setting('server_version_num')::int < 170000"""


class Properties:
    def __init__(self, source: Session, staging: Staging, entries: list[Entry], differences: Differences) -> None:
        self._source, self._staging, self._entries, self._differences, self._admin = source, staging, entries, differences, staging.admin
        self._borrowed: list[str] = []
        self._failed: list[Entry] = []

    def prepare_loader(self) -> None:
        """Runs while only the extensions have tables."""
        self._admin.run(f'ALTER DEFAULT PRIVILEGES FOR ROLE {STAGING} REVOKE {ROW_ACCESS} ON TABLES FROM {STAGING}')
        # These views show an owner samples of the rows.
        self._staging.loans.withhold({'SELECT ON pg_stats, pg_stats_ext, pg_stats_ext_exprs'})
        self._staging.loans.lend(self._source.column(TABLESPACES))
        parents = self._source.column('SELECT DISTINCT inhparent::regclass::text FROM pg_inherits')
        for table, owner in self._admin.run(f"{TABLES} AND relkind IN ('r', 'p')"):
            if table in parents:
                self._admin.run(f'ALTER TABLE {table} OWNER TO {STAGING}; REVOKE {ROW_ACCESS} ON {table} FROM {STAGING}')
                self._borrowed.append(f'ALTER TABLE {table} OWNER TO {owner}')
            else:
                self._staging.loans.lend([f'REFERENCES ON {table}'])

    def apply(self, created: list[Entry]) -> None:
        """First restores the default privileges, which the dump's statements assume."""
        self._staging.loans.settle()
        # A sequence that belongs to a table cannot change its owner before that table.
        created = sorted(created, key=lambda entry: entry.starts('CREATE (UNLOGGED )?SEQUENCE'))
        multiranges = dict(self._admin.run(MULTIRANGES))
        self._admin.run_all([
            f'ALTER DEFAULT PRIVILEGES FOR ROLE {STAGING} GRANT ALL ON TABLES TO {STAGING}',
            *(f'GRANT ALL ON {table} TO {STAGING}' for table, owner in self._admin.run(TABLES) if owner == STAGING),
            *self._borrowed, *(entry.owner for entry in created if entry.owner),
            *(f'ALTER TYPE {name} OWNER TO {owner}' for name, owner in self._source.run(MULTIRANGES) if name in multiranges),
            f'REVOKE ALL ON DATABASE {STAGING} FROM {STAGING}; GRANT CONNECT, TEMPORARY ON DATABASE {STAGING} TO PUBLIC',
        ])
        self._staging.reject_unknown_objects()
        for entry in self._entries:
            if entry.starts(PROPERTIES) and not entry.starts(LAST):
                # The subject of a comment may be a postponed index.
                if entry.starts('COMMENT'):
                    if attempt(self._admin, entry.text):
                        self._failed.append(entry)
                else:
                    self._run(entry)

    def complete(self) -> None:
        for entry in self._failed:
            self._run(entry)

    def create_event_triggers(self) -> None:
        """No other DDL may follow, because a trigger would run as the superuser."""
        for entry in self._entries:
            if entry.starts(LAST):
                self._run(entry)

    def _run(self, entry: Entry) -> None:
        """One statement that fails must not undo another one, such as a REVOKE."""
        if attempt(self._admin, entry.text + entry.owner):
            for statement in entry.statements:
                if error := attempt(self._admin, statement):
                    self._differences.failed(dataclasses.replace(entry, lines=[statement], owner=''), error)
