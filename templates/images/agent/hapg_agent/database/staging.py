"""The closed database in the cluster that receives the copy, and the unprivileged role that fills it."""
import contextlib
import queue
import secrets
from collections.abc import Iterator

from psycopg2.extensions import encrypt_password  # type: ignore[import]

from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, describe
from hapg_agent.database.live import STAGING
from hapg_agent.database.source import connect, inside
from hapg_agent.importer.bulk import JOBS
from hapg_agent.importer.roles import NO_LOGGING
from hapg_agent.importer.sql import is_transient
from hapg_agent.postgres.session import Error, Session

# The last commit of the load is synchronous, which makes the earlier ones durable.
RESTORING = 'check_function_bodies=off', 'synchronous_commit=off', 'lock_timeout=0', 'client_connection_check_interval=5s'
LOADER = (
    'row_security=off', 'xmloption=content', 'array_nulls=on', 'client_min_messages=error', 'jit=off',
    'max_parallel_maintenance_workers=0', 'max_parallel_workers_per_gather=0',
    # Writing many cached pages at once would delay the commits of other clients.
    'backend_flush_after=1MB',
)
# The loader temporarily owns the objects of all roles. A function that it calls must not redefine them.
GUARD = f"""
    CREATE SCHEMA {STAGING};
    CREATE FUNCTION {STAGING}.guard() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    DECLARE
        stack text;
    BEGIN
        GET DIAGNOSTICS stack = PG_CONTEXT;
        IF strpos(stack, chr(10)) > 0 THEN
            RAISE 'a function must not run % during a restore', tg_tag;
        END IF;
    END $$;
    CREATE EVENT TRIGGER {STAGING} ON ddl_command_start EXECUTE FUNCTION {STAGING}.guard();
    ALTER EVENT TRIGGER {STAGING} ENABLE ALWAYS"""
OWNED = f"""
    SELECT pg_describe_object(classid, objid, 0) FROM pg_shdepend
    WHERE refclassid = 'pg_authid'::regclass AND refobjid = '{STAGING}'::regrole AND deptype = 'o'"""


def attempt(session: Session, statement: str) -> str | None:
    """For work that the copy is usable without. Returns the error."""
    try:
        session.run(statement)
    except Error as error:
        # An error of the class 08 concerns a foreign server.
        if session.connection.closed or (is_transient(error) and not (error.pgcode or '').startswith('08')):
            raise
        return describe(error)
    return None


class Staging:
    """All sessions start before any of the database's code exists. Afterward, neither the role nor the database accepts a login."""

    def __init__(self, leader: Endpoint, outside: Session, create: str, sessions: contextlib.ExitStack) -> None:
        password = secrets.token_hex(32)
        verifier = encrypt_password(password, STAGING, outside.connection, 'scram-sha-256')
        memory = outside.value(f"SELECT greatest(setting::int / {JOBS}, 1024) FROM pg_settings WHERE name = 'maintenance_work_mem'")
        outside.run(NO_LOGGING)
        outside.run(f'CREATE ROLE {STAGING} LOGIN PASSWORD %s; ALTER ROLE {STAGING} SET session_replication_role = replica', verifier)
        outside.run(f"{create.removesuffix(';')} ALLOW_CONNECTIONS false")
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
        # The database's settings, on which the results of its functions can depend.
        self.settings: dict[str, str] = {}
        self.search_path = 'public'

    @contextlib.contextmanager
    def loader(self, with_search_path: bool = True) -> Iterator[Session]:
        """Resets the session, because a function may have changed how it would parse the next statement."""
        session = self._loaders.get()
        try:
            session.run('DISCARD ALL')
            session.adopt(self.settings | ({'search_path': f'pg_catalog, {self.search_path}'} if with_search_path else {}))
            yield session
        finally:
            self._loaders.put(session)

    def grant(self, privileges: str, names: str) -> None:
        """Lends privileges to the loader. The query returns quoted names."""
        for name in self.admin.column(names):
            self.admin.run(f'GRANT {privileges} {name} TO {STAGING}')

    def revoke(self) -> None:
        """Leaves the default privileges, which the dump's statements assume."""
        if remaining := self.admin.column(OWNED):
            raise Failure(f'the load created an object that the recovered database does not contain: {remaining[0]}')
        self.admin.run(f'DROP OWNED BY {STAGING}; GRANT CONNECT, TEMPORARY ON DATABASE {STAGING} TO PUBLIC')

    @contextlib.contextmanager
    def guarded(self) -> Iterator[None]:
        self.admin.run(GUARD)
        yield
        self.admin.run(f'DROP SCHEMA {STAGING} CASCADE')
