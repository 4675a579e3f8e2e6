"""Creates the objects of the copy. The superuser gets no user's expression, because even parsing a constant can run a domain's check."""
import itertools
import re

from hapg_agent.common.system import Failure, describe, in_parallel
from hapg_agent.database.live import STAGING
from hapg_agent.database.script import Entry
from hapg_agent.database.staging import Staging, attempt
from hapg_agent.importer import catalog
from hapg_agent.importer.bulk import JOBS
from hapg_agent.postgres.session import Error, Session

# The superuser runs these four groups. PostgreSQL allows only built-in types and functions in a publication's row filter.
FIRST = 'CREATE (DATABASE|SCHEMA|EXTENSION)'
PRIVILEGED = (
    'CREATE (ACCESS METHOD|CAST|FOREIGN DATA WRAPPER|OPERATOR|SERVER|TEXT SEARCH (PARSER|TEMPLATE)|TRANSFORM)'
    '|CREATE (OR REPLACE |TRUSTED )?PROCEDURAL LANGUAGE'
)
PROPERTIES = (
    'GRANT|REVOKE|SET SESSION AUTHORIZATION|COMMENT ON|SECURITY LABEL|ALTER (DATABASE|ROLE|DEFAULT PRIVILEGES|PUBLICATION)'
    '|CREATE (PUBLICATION|USER MAPPING)'
)
LAST = '(CREATE|COMMENT ON) EVENT TRIGGER'

# Other objects that only a superuser can create.
PRIVILEGED_OBJECTS = """
    SELECT p.tableoid, p.oid FROM pg_proc p JOIN pg_language l ON l.oid = prolang
    WHERE p.oid >= 16384 AND prokind <> 'a' AND (NOT lanpltrusted OR proleakproof OR prosupport <> 0 OR EXISTS (
        SELECT FROM unnest(proconfig) c WHERE split_part(c, '=', 1) NOT IN (SELECT name FROM pg_settings WHERE context = 'user')
    )) AND (num_nonnulls(proargdefaults, prosqlbody) = 0 OR NOT EXISTS (
        SELECT FROM pg_depend
        WHERE classid = p.tableoid AND objid = p.oid AND refclassid <> ALL ('{pg_namespace,pg_language}'::regclass[])))
    UNION ALL SELECT 'pg_proc'::regclass::oid, aggfnoid::oid FROM pg_aggregate
    WHERE aggtranstype = 'internal'::regtype AND num_nonnulls(agginitval, aggminitval) = 0
    UNION ALL SELECT tableoid, oid FROM pg_type WHERE oid >= 16384 AND typtype IN ('b', 'p') AND typdefaultbin IS NULL
    UNION ALL SELECT c.tableoid, c.oid FROM pg_class c, pg_foreign_table, pg_foreign_server s, pg_foreign_data_wrapper w
    WHERE (c.oid, s.oid, w.oid, fdwname, relchecks) = (ftrelid, ftserver, srvfdw, 'file_fdw', 0)
        AND c.oid NOT IN (SELECT adrelid FROM pg_attrdef UNION ALL SELECT inhrelid FROM pg_inherits)"""
# A new function is open to every role. If the source restricts one that the superuser creates, the loader must not be able to call it.
RESTRICTED = """
    SELECT tableoid, oid, oid::regprocedure::text FROM pg_proc
    WHERE NOT has_function_privilege('public', oid, 'EXECUTE') AND (provolatile <> 'i' OR prosecdef) AND prorettype <> 'trigger'::regtype"""
UNRESTRICTED = "SELECT oid::regprocedure::text FROM pg_proc WHERE has_function_privilege('public', oid, 'EXECUTE')"
EXTENSIONS = """
    SELECT e.oid, extname, extversion, version IS NOT NULL, CASE WHEN trusted OR NOT superuser THEN extowner::regrole::text END
    FROM pg_extension e LEFT JOIN pg_available_extension_versions ON (name, version) = (extname, extversion)"""
# Before version 17, a multirange type does not follow the owner of its range type.
MULTIRANGES = f"""
    SELECT format('ALTER TYPE %s OWNER TO %s', oid::regtype, typowner::regrole) FROM pg_type t
    WHERE typtype = 'm' AND typnamespace IN ({catalog.SCHEMAS}) AND current_setting('server_version_num')::int < 170000"""
SCHEMAS = f'SELECT oid::regnamespace::text FROM ({catalog.SCHEMAS}) s'
SHELL_TYPE = re.compile(r'CREATE TYPE ("[^"]*"|[\w.])+;')
FOREIGN_KEY_VIOLATION = '23503'


class Schema:
    def __init__(self, source: Session, staging: Staging, entries: list[Entry], warnings: list[str]) -> None:
        self._source, self._staging, self._entries, self._warnings = source, staging, entries, warnings
        self._admin = staging.admin
        self._privileged = set(source.run(PRIVILEGED_OBJECTS))
        self._restricted = {(table, oid): name for table, oid, name in source.run(RESTRICTED)}

    def install_extensions(self) -> None:
        """Their scripts run as the superuser, so they run while the schemas are empty."""
        for entry in self._select('CREATE SCHEMA'):
            self._as_superuser(entry)
        if 'public' not in self._source.column(SCHEMAS):
            self._admin.run('DROP SCHEMA public')
        self._staging.grant('ALL ON SCHEMA', SCHEMAS)
        extensions = {oid: rest for oid, *rest in self._source.run(EXTENSIONS)}
        for entry in self._select('CREATE EXTENSION'):
            name, version, is_available, owner = extensions[entry.key[1]]
            statement = entry.text.removesuffix(';') + f' VERSION {self._admin.literal(version)}' * is_available
            # An extension belongs to the role that creates it. That role borrows the loader's privileges within this transaction.
            if owner and not self._admin.value('SELECT rolsuper FROM pg_roles WHERE oid = %s::regrole', owner):
                statement = f"""
                    GRANT {STAGING} TO {owner}; GRANT CREATE ON DATABASE {STAGING} TO {owner}; SET ROLE {owner}; {statement};
                    RESET ROLE; REVOKE {STAGING} FROM {owner}; REVOKE CREATE ON DATABASE {STAGING} FROM {owner}"""
            self._staging.installer.run(statement)
            if not is_available:
                self._warnings.append(f'the extension {name} has its default version, because the image cannot install version {version}')
        self._staging.grant('ALL ON SCHEMA', SCHEMAS)
        self._staging.grant('ALL ON', 'SELECT unnest(extconfig)::regclass::text FROM pg_extension')
        self._staging.grant('CREATE ON TABLESPACE', 'SELECT quote_ident(spcname) FROM pg_tablespace')
        for name in set(self._restricted.values()) & set(self._admin.column(UNRESTRICTED)):
            self._admin.run(f'REVOKE EXECUTE ON ROUTINE {name} FROM PUBLIC')

    def create(self, entries: list[Entry]) -> None:
        def is_independent(entry: Entry) -> bool:
            # An entry with several statements could upgrade its lock, and deadlock with another one.
            return entry.starts('CREATE (UNIQUE )?INDEX') and len(entry.lines) == 1

        for independent, group in itertools.groupby(entries, is_independent):
            in_parallel(self._create, group, JOBS if independent else 1)

    def validate(self, constraints: list[list[str]]) -> None:
        for table, name in constraints:
            with self._staging.loader() as loader:
                if error := attempt(loader, f'ALTER TABLE {table} VALIDATE CONSTRAINT {name}'):
                    self._warnings.append(f'the constraint {name} on {table} is NOT VALID: {error}')

    def analyze(self) -> None:
        with self._staging.loader() as loader:
            if error := attempt(loader, 'ANALYZE'):
                self._warnings.append(f'the statistics of the planner are incomplete: {error}')

    def transfer(self) -> None:
        """Gives each object its owner, privileges, comments and settings."""
        for entry in self._entries:
            if entry.owner and not entry.starts(f'{PROPERTIES}|{LAST}'):
                self._admin.run(entry.owner)
        for statement in self._source.column(MULTIRANGES):
            self._admin.run(statement)
        self._staging.revoke()
        for entry in self._select(PROPERTIES):
            if not entry.starts(LAST):
                self._as_superuser(entry)

    def create_event_triggers(self) -> None:
        for entry in self._select(LAST):
            self._as_superuser(entry)

    def _select(self, keywords: str) -> list[Entry]:
        return [entry for entry in self._entries if entry.starts(keywords)]

    def _as_superuser(self, entry: Entry) -> None:
        self._admin.run(entry.text + entry.owner)

    def _create(self, entry: Entry) -> None:
        if not entry.lines or entry.starts(f'{FIRST}|{PROPERTIES}|{LAST}'):
            return
        try:
            if entry.key in self._privileged or entry.starts(PRIVILEGED) or SHELL_TYPE.fullmatch(entry.text):
                self._as_superuser(entry)
                if entry.key in self._restricted:
                    self._admin.run(f'REVOKE EXECUTE ON ROUTINE {self._restricted[entry.key]} FROM PUBLIC')
                if entry.starts('CREATE SERVER'):
                    self._staging.grant('USAGE ON FOREIGN SERVER', 'SELECT quote_ident(srvname) FROM pg_foreign_server')
            else:
                self._as_loader(entry)
        except Error as error:
            raise Failure(f'"{entry.lines[0][:100]}" failed: {describe(error)}') from None

    def _as_loader(self, entry: Entry) -> None:
        """A backup cannot be corrected, so two errors that would stop pg_restore get a second attempt."""
        statement = entry.defaults + entry.text
        try:
            with self._staging.loader(with_search_path=False) as loader:
                loader.run(statement)
        except Error as error:
            if error.pgcode == FOREIGN_KEY_VIOLATION:
                statement = f"{statement.removesuffix(';')} NOT VALID"
                self._warnings.append(f'a foreign key is NOT VALID: {describe(error)}')
            # An error within a function has a context. The function may use unqualified names.
            elif not (error.diag.context and error.pgcode.startswith('42')):
                raise
            with self._staging.loader() as loader:
                loader.run(statement)
