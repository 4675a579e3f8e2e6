"""The closed database in the cluster that receives the copy, and the unprivileged role that fills it."""
import contextlib
import queue
import secrets
from collections.abc import Iterator

from psycopg2.extensions import encrypt_password  # type: ignore[import]

from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, describe
from hapg_agent.copying.rows import JOBS
from hapg_agent.copying.sessions import NO_LOGGING, is_transient
from hapg_agent.database.live import STAGING
from hapg_agent.database.loans import Loans
from hapg_agent.database.resolution import CALLS, CAPTURED
from hapg_agent.database.settings import Settings
from hapg_agent.database.source import THIS, connect, inside

# The last commit of the load is synchronous, which makes the earlier ones durable.
RESTORING = 'check_function_bodies=off', 'synchronous_commit=off', 'lock_timeout=0', 'client_connection_check_interval=5s'
LOADER = (
    'row_security=off', 'xmloption=content', 'array_nulls=on', 'client_min_messages=error', 'jit=off', 'transform_null_equals=off',
    'max_parallel_maintenance_workers=0', 'max_parallel_workers_per_gather=0',
    # Writing many cached pages at once would delay the commits of other clients.
    'backend_flush_after=1MB',
)
# The loader temporarily owns the objects of all roles. The guard keeps a function that it calls from redefining them.
# Only the function of owners.py, which has the schema's random name, may run DDL.
# amcheck evaluates an index as its owner, so check_index accepts only the indexes of the loader and of that function's owner.
TOOLS = f"""
    CREATE SCHEMA {{tools}};
    GRANT USAGE ON SCHEMA {{tools}} TO PUBLIC;
    CREATE FUNCTION {{tools}}.amcheck(regclass, boolean) RETURNS void STRICT LANGUAGE c AS '$libdir/amcheck', 'bt_index_check';
    REVOKE ALL ON FUNCTION {{tools}}.amcheck FROM PUBLIC;
    CREATE FUNCTION {{tools}}.check_index(regclass) RETURNS void LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
        SELECT {{tools}}.amcheck(oid, true) FROM pg_class WHERE oid = $1::oid
            AND relowner IN (SELECT '{STAGING}'::regrole::oid UNION ALL SELECT proowner FROM pg_proc WHERE proname = '{{tools}}') $$;
    CREATE FUNCTION {{tools}}.expect(names text[]) RETURNS void LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp AS $$
    BEGIN
        IF EXISTS (SELECT FROM pg_depend d, {CALLS} AND d.xmin = pg_current_xact_id()::xid AND identity <> ALL (names)) THEN
            RAISE 'a name resolves to another function or operator than in the original' USING ERRCODE = '{CAPTURED}';
        END IF;
    END $$;
    CREATE FUNCTION {{tools}}.guard() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    DECLARE
        stack text;
    BEGIN
        GET DIAGNOSTICS stack = PG_CONTEXT;
        IF stack !~ '(?p)^.*(\n.*{{tools}}.*)?$' OR pg_backend_pid() <> ALL (ARRAY{{processes}}) THEN
            RAISE 'a function must not run % during a restore', tg_tag;
        END IF;
    END $$;
    CREATE EVENT TRIGGER {{tools}} ON ddl_command_start EXECUTE FUNCTION {{tools}}.guard();
    ALTER EVENT TRIGGER {{tools}} ENABLE ALWAYS"""
OWNED = f"""
    SELECT pg_describe_object(classid, objid, 0) FROM pg_shdepend
    WHERE dbid = {THIS} AND refclassid = 'pg_authid'::regclass AND refobjid = '{STAGING}'::regrole AND deptype = 'o'"""
TABLESPACES = """
    SELECT 'CREATE ON TABLESPACE ' || quote_ident(spcname) FROM pg_tablespace
    WHERE oid IN (SELECT reltablespace FROM pg_class WHERE NOT relisshared)"""
DENIED = '42501'


def tolerate(session: Session, error: Error) -> Error:
    """Raises the error if a later attempt could succeed. The class 08 concerns a foreign server, and 53400 is temp_file_limit."""
    if session.connection.closed or (is_transient(error) and not (error.pgcode or '').startswith(('08', '53400'))):
        raise error
    return error


def attempt(session: Session, statement: str) -> Error | None:
    """For work that the copy is usable without. The statements are one transaction, so a failed attempt is rolled back."""
    try:
        session.run(statement)
    except Error as error:
        return tolerate(session, error)
    return None


class Staging:
    """All sessions start before any of the database's code exists. Afterward, neither the role nor the database accepts a login."""

    def __init__(self, leader: Endpoint, outside: Session, create: str, settings: Settings, sessions: contextlib.ExitStack) -> None:
        password = secrets.token_hex(32)
        verifier = encrypt_password(password, STAGING, outside.connection, 'scram-sha-256')
        memory = outside.value(f"SELECT greatest(setting::int / {JOBS}, 1024) FROM pg_settings WHERE name = 'maintenance_work_mem'")
        outside.run(NO_LOGGING)
        oid = outside.value(f"""
            CREATE ROLE {STAGING} LOGIN CONNECTION LIMIT {2 * JOBS} PASSWORD %s;
            ALTER ROLE {STAGING} SET session_replication_role = replica;
            SELECT '{STAGING}'::regrole::oid""", verifier)
        outside.run(f"{create.removesuffix(';')} ALLOW_CONNECTIONS false OID {oid}")
        outside.run(f"""
            REVOKE ALL ON DATABASE {STAGING} FROM PUBLIC; GRANT CONNECT, CREATE ON DATABASE {STAGING} TO {STAGING};
            ALTER DATABASE {STAGING} ALLOW_CONNECTIONS true""")
        admin = inside(leader).with_options(*RESTORING)
        self.admin = sessions.enter_context(connect(admin))
        self.admin.run(NO_LOGGING)
        # The script of postgis_tiger_geocoder reads the initial search path.
        self.installer = sessions.enter_context(connect(admin.with_options('search_path=public')))
        # Only a superuser can set lc_messages.
        login = admin.replace(user=STAGING, password=password, options=leader.parameters['options'].replace('-c lc_messages=C', ''))
        login = login.with_options(*RESTORING, *LOADER, f'maintenance_work_mem={memory}')
        self._loaders: queue.SimpleQueue[Session] = queue.SimpleQueue()
        try:
            for _ in range(JOBS):
                self._loaders.put(sessions.enter_context(connect(login)))
        except Error as error:
            raise Failure(describe(error), 'login' if 'pg_hba.conf' in str(error) else 'failed') from None
        outside.run(f'ALTER ROLE {STAGING} NOLOGIN PASSWORD NULL; ALTER DATABASE {STAGING} ALLOW_CONNECTIONS false')
        self.settings, self.loans, self.tools = settings, Loans(self.admin), f'{STAGING}_{secrets.token_hex(8)}'
        self.superusers = self.admin.column('SELECT oid::regrole::text FROM pg_roles WHERE rolsuper')
        # Gives a transaction the original's search path.
        self.with_path = f"SELECT pg_catalog.set_config('search_path', {self.admin.literal(settings.search_path)}, true);"
        self._adoption: list[str] = []

    def adopt_settings(self) -> None:
        """Must be repeated after the schema is created, because a setting can name a text search configuration."""
        literal = self.admin.literal
        self._adoption = [f'SELECT set_config({literal(name)}, {literal(value)}, false);' for name, value in self.settings.values.items()]

    @contextlib.contextmanager
    def loader(self) -> Iterator[Session]:
        """Resets the session, because a function may have changed how it would parse the next statement."""
        session = self._loaders.get()
        try:
            session.run('DISCARD ALL')
            # A setting is omitted if it is invalid or requires a superuser.
            if self._adoption and attempt(session, ''.join(self._adoption)):
                self._adoption = [statement for statement in self._adoption if not attempt(session, statement)]
            yield session
        finally:
            self._loaders.put(session)

    def attempt(self, *parts: str) -> Error | None:
        with self.loader() as loader:
            return attempt(loader, ''.join(parts))

    def reject_unknown_objects(self) -> None:
        if remaining := self.admin.column(OWNED):
            raise Failure(f'the load created an object that the recovered database does not contain: {remaining[0]}')

    @contextlib.contextmanager
    def guarded(self) -> Iterator[None]:
        processes = self.admin.column(f'SELECT pid FROM pg_stat_activity WHERE datid = {THIS}')
        self.admin.run(TOOLS.format(tools=self.tools, processes=processes))
        yield
        self.admin.run(f'DROP SCHEMA {self.tools} CASCADE')
        self.reject_unknown_objects()
