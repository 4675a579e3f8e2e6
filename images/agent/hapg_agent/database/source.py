"""Sessions in the recovered database and in its copy."""
from psycopg2.extensions import encodings  # type: ignore[import]

from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import Endpoint, quote
from hapg_agent.copying.sessions import OPTIONS, TIMEOUTS
from hapg_agent.database.live import STAGING

# Python lacks some of PostgreSQL's encodings and characters. Text that is not UTF8 is therefore kept as one character for each byte.
encodings['SQLASCII'] = encodings['SQL_ASCII'] = 'latin_1'

THIS = '(SELECT oid FROM pg_database WHERE datname = current_database())'
CHECKS = """
    SELECT k.oid FROM pg_constraint k LEFT JOIN pg_class c ON c.oid = conrelid
    WHERE k.oid >= 16384 AND contype = 'c' AND convalidated AND relpersistence IS DISTINCT FROM 't' AND NOT EXISTS (
        SELECT FROM pg_depend WHERE deptype = 'e' AND (classid, objid) IN ((c.tableoid, conrelid), ('pg_type'::regclass, contypid)))"""


def connect(endpoint: Endpoint) -> Session:
    return Session(**{'client_encoding': 'UTF8'} | TIMEOUTS | endpoint.parameters, application_name=STAGING)


def inside(server: Endpoint) -> Endpoint:
    """For the superuser in the database STAGING. The private server and the cluster then print values in the same way."""
    encoding = server.value(f"SELECT pg_encoding_to_char(encoding) FROM pg_database WHERE datname = '{STAGING}'")
    more = (
        'lock_timeout=0', 'session_preload_libraries=', 'session_replication_role=replica', 'exit_on_error=off', 'constraint_exclusion=off',
        'max_parallel_workers_per_gather=0', 'transform_null_equals=off', 'enable_seqscan=on', 'enable_indexscan=on', 'enable_nestloop=on',
    )
    return server.with_options(*OPTIONS, *more).replace(dbname=STAGING, client_encoding='UTF8' if encoding == 'UTF8' else 'SQL_ASCII')


def readable(session: Session, text: str) -> str:
    """Converts text of the database for the operator."""
    if text.isascii() or session.connection.encoding == 'UTF8':
        return text
    raw = text.encode(session.codec, 'replace')
    try:
        return bytes(session.value("SELECT convert(%s, getdatabaseencoding(), 'UTF8')", raw)).decode()
    except Error:
        return raw.decode(errors='backslashreplace')


def prepare(server: Endpoint, database: str, warnings: list[str]) -> tuple[int, list[int]]:
    """Changes the private copy so that its dump can be loaded. Returns its size, and the OIDs of its valid check constraints."""
    with connect(server.replace(dbname='template1' if database == 'postgres' else 'postgres')) as session:
        # Another restore may have been running at the target.
        for oid in session.column('SELECT oid FROM pg_database WHERE datname = %s', STAGING):
            session.run(f'ALTER DATABASE {STAGING} RENAME TO {STAGING}_{oid}')
        session.run(f'ALTER DATABASE {quote(database)} RENAME TO {STAGING}; ALTER DATABASE {STAGING} ALLOW_CONNECTIONS true')
        if database == 'postgres':
            session.run('CREATE DATABASE postgres')
    with connect(inside(server)) as session:
        if session.run("SELECT 1 FROM pg_extension WHERE extname = 'pg_cron'"):
            # Before version 17, no setting stops these triggers.
            triggers = session.run("""
                SELECT format('ALTER EVENT TRIGGER %I', evtname), CASE evtenabled WHEN 'A' THEN 'ALWAYS' ELSE 'REPLICA' END
                FROM pg_event_trigger WHERE evtenabled IN ('A', 'R')""")
            session.run_all([f'{alter} DISABLE' for alter, _ in triggers])
            session.run('DROP EXTENSION pg_cron CASCADE')
            session.run_all([f'{alter} ENABLE {mode}' for alter, mode in triggers])
            warnings.append('pg_cron, its jobs and any views of its tables are not restored, because only one database can contain them')
        return session.value('SELECT pg_database_size(current_database())'), session.column(CHECKS)
