"""Sessions in the recovered database. They read tables only with COPY, because planning a query can run the owner's functions."""
from hapg_agent.common.sql import Endpoint, quote
from hapg_agent.database.live import STAGING
from hapg_agent.importer.settings import listed
from hapg_agent.importer.sql import OPTIONS, TIMEOUTS
from hapg_agent.postgres.session import Session

# pg_dump adds a NOT VALID constraint after the rows. A check that reads another table or the clock then cannot reject them.
POSTPONE_CHECKS = """
    UPDATE pg_constraint SET convalidated = false FROM pg_class c
    WHERE c.oid = conrelid AND contype = 'c' AND convalidated AND relkind IN ('r', 'p') AND relpersistence <> 't'
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e')
    RETURNING conrelid::regclass::text, quote_ident(conname)"""
OMISSIONS = {
    'subscriptions are not restored':
        'SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database()',
    'unlogged tables are empty, because backups omit their rows':
        "SELECT oid::regclass::text FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r'",
}


def connect(endpoint: Endpoint) -> Session:
    return Session(**{'client_encoding': 'UTF8'} | TIMEOUTS | endpoint.parameters, application_name=STAGING)


def inside(server: Endpoint) -> Endpoint:
    """For the superuser in the database STAGING. The private server and the cluster then print values in the same way."""
    encoding = server.value(f"SELECT pg_encoding_to_char(encoding) FROM pg_database WHERE datname = '{STAGING}'")
    more = 'lock_timeout=0', 'session_preload_libraries=', 'session_replication_role=replica', 'exit_on_error=off'
    # Text is never converted. LATIN1 accepts every byte of a database without an encoding.
    return server.with_options(*OPTIONS, *more).replace(dbname=STAGING, client_encoding=encoding.replace('SQL_ASCII', 'LATIN1'))


def prepare(server: Endpoint, database: str, warnings: list[str]) -> tuple[int, list[tuple[str, str]]]:
    """Changes the private copy so that its dump can be loaded. Returns its size, and the constraints to validate."""
    with connect(server.replace(dbname='template1' if database == 'postgres' else 'postgres')) as session:
        # Another restore may have been running at the target.
        for oid in session.column('SELECT oid FROM pg_database WHERE datname = %s', STAGING):
            session.run(f'ALTER DATABASE {STAGING} RENAME TO {STAGING}_{oid}')
        session.run(f'ALTER DATABASE {quote(database)} RENAME TO {STAGING}; ALTER DATABASE {STAGING} ALLOW_CONNECTIONS true')
        if database == 'postgres':
            session.run('CREATE DATABASE postgres')
    with connect(inside(server)) as session:
        warnings += [f'{text}: {listed(names)}' for text, query in OMISSIONS.items() if (names := session.column(query))]
        if session.run("SELECT 1 FROM pg_extension WHERE extname = 'pg_cron'"):
            session.run('DROP EXTENSION pg_cron CASCADE')
            warnings.append('pg_cron, its jobs and any views of its tables are not restored, because only one database can contain them')
        return session.value('SELECT pg_database_size(current_database())'), session.run(POSTPONE_CHECKS)
