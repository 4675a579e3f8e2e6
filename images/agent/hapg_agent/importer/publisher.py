"""Creates and removes the objects that the import needs in a database: a schema, a publication, event triggers and a slot."""
import hashlib
import time
from typing import NamedTuple

from hapg_agent.common import wal
from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import Failure, wait_until
from hapg_agent.copying.catalog import Table
from hapg_agent.importer import ddl_block
from hapg_agent.importer.settings import NAME, Database
from hapg_agent.importer.sql import Server

HEARTBEAT = f'"{NAME}"."heartbeat"'


class Position(NamedTuple):
    """A point in the other server's changes. Heartbeats are numbered, so a stream that skips changes is noticed."""
    lsn: int
    beat: int


def slot_of(database: Database) -> str:
    return f'{NAME}_{hashlib.sha256(database.source_name.encode()).hexdigest()[:12]}'


def is_installed(session: Session) -> bool:
    return session.value('SELECT to_regnamespace(%s) IS NOT NULL', NAME)


def install(session: Session) -> None:
    session.run(f"""
        CREATE SCHEMA {NAME};
        CREATE TABLE {HEARTBEAT} (id int PRIMARY KEY, beat bigint);
        CREATE TABLE {NAME}.position (id int PRIMARY KEY, lsn numeric, beat bigint);
        CREATE TABLE {NAME}.undo (relation text PRIMARY KEY, identity text);
        INSERT INTO {HEARTBEAT} VALUES (1, 0);
        INSERT INTO {NAME}.position VALUES (1, 0, 0)""")


def set_position(session: Session, position: Position) -> None:
    session.run(f'UPDATE {NAME}.position SET lsn = %s, beat = %s', *position)


def current_position(session: Session) -> Position:
    lsn, beat = session.run(f"SELECT pg_current_wal_insert_lsn() - '0/0', beat FROM {HEARTBEAT}")[0]
    return Position(int(lsn), beat)


def beat(session: Session) -> None:
    # Only flushed WAL is decoded.
    session.run(f'SET LOCAL synchronous_commit = local; UPDATE {HEARTBEAT} SET beat = beat + 1')


def alter(session: Session, statements: str) -> None:
    """Queries queue behind a request for an exclusive lock, so it waits only long enough to cancel an autovacuum, and then backs off."""
    for remaining in 2, 1, 0:
        try:
            session.run(f"SET LOCAL lock_timeout = '1200ms'; {statements}")
            return
        except Error as error:
            if error.pgcode != '55P03':
                raise
            time.sleep(15)
            if not remaining:
                raise Failure(f'a long-running transaction blocks {statements.splitlines()[-1]}') from error


def publish(session: Session, tables: list[Table]) -> None:
    # This must come first: a published table without a replica identity rejects UPDATE and DELETE.
    for table in tables:
        if table.lacks_identity:
            name = session.literal(table.name)
            alter(session, f"""
                INSERT INTO {NAME}.undo SELECT {name}, CASE relreplident WHEN 'd' THEN 'DEFAULT' ELSE 'NOTHING' END
                FROM pg_class WHERE oid = {name}::regclass;
                ALTER TABLE ONLY {table.name} REPLICA IDENTITY FULL""")
    session.run(f'CREATE PUBLICATION {NAME} FOR TABLE {HEARTBEAT}')
    names = [f'ONLY {table.name}' for table in tables if table.streamed]
    for start in range(0, len(names), 200):
        session.run(f"ALTER PUBLICATION {NAME} ADD TABLE {', '.join(names[start:start + 200])}")
    if session.is_superuser:
        ddl_block.install(session)


def restore_identities(published: Session, session: Session) -> None:
    for name, identity in published.run(f'TABLE {NAME}.undo'):
        for table in session.column("SELECT oid::regclass::text FROM pg_class WHERE oid = to_regclass(%s) AND relreplident = 'f'", name):
            alter(session, f"ALTER TABLE ONLY {table} REPLICA IDENTITY {'DEFAULT' if identity == 'DEFAULT' else 'NOTHING'}")


def unpublish(session: Session) -> None:
    if is_installed(session):
        session.run(f'DROP PUBLICATION IF EXISTS {NAME}')
        ddl_block.remove(session)
        restore_identities(session, session)
        session.run(f'DELETE FROM {NAME}.undo')


def uninstall(server: Server, database: Database) -> None:
    with server.connect(database) as session:
        unpublish(session)
        session.run(f'DROP SCHEMA IF EXISTS {NAME} CASCADE')


def create_slot(replication: Session, database: Database, temporary: bool = False) -> tuple[int, str]:
    """Returns the slot's first LSN, and a snapshot with exactly the earlier commits. The session must stay open and idle."""
    replication.run("SET lock_timeout = '60s'")
    name = f'{slot_of(database)}_{replication.connection.get_backend_pid()} TEMPORARY' if temporary else slot_of(database)
    try:
        _, lsn, snapshot, _ = replication.run(f'CREATE_REPLICATION_SLOT {name} LOGICAL pgoutput EXPORT_SNAPSHOT')[0]
    except Error as error:
        if error.pgcode == '55P03':
            raise Failure('a transaction that has been open for more than 60 s prevents the creation of a replication slot') from error
        raise
    return wal.position(lsn), snapshot


def release_slot(session: Session, database: Database) -> None:
    """Ends the connection of an earlier stream, which the server may not have noticed to be broken."""
    users = 'SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = %s AND active'
    wait_until(lambda: not session.run(users, slot_of(database)), 10)


def drop_slots(server: Server, databases: list[Database]) -> list[str]:
    """Also drops them on former leaders. Returns the members that could not be reached."""
    unreachable = []
    for host in server.parameters['host'].split(','):
        try:
            session = server.connect(host=host, target_session_attrs='any')
        except Error:
            if server.is_source:
                raise
            unreachable.append(host)
            continue
        with session:
            for database in databases:
                release_slot(session, database)
                session.run('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = %s', slot_of(database))
    return unreachable
