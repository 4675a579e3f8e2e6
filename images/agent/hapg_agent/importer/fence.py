"""Keeps clients away from the server that must not be written."""
from typing import Any

from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import quote
from hapg_agent.common.system import Failure, wait_until
from hapg_agent.importer.settings import NAME, Database, listed

# What a fence overwrites at the source.
Access = dict[str, Any]
READ_ONLY = 'default_transaction_read_only'


def read_access(source: Session, database: Database) -> Access:
    return source.value("""
        SELECT json_build_object(
            'grants', ARRAY(
                SELECT json_build_array(CASE WHEN grantee <> 0 THEN pg_get_userbyid(grantee) END, privilege_type, is_grantable)
                FROM aclexplode(coalesce(datacl, acldefault('d', datdba)))),
            'settings', ARRAY(SELECT unnest(setconfig) FROM pg_db_role_setting WHERE setdatabase = d.oid AND setrole = 0))
        FROM pg_database d WHERE datname = %s""", database.source_name)


def grant(privilege: str, target: str, role: str | None, grantable: bool) -> str:
    return f"GRANT {privilege} ON {target} TO {quote(role) if role else 'PUBLIC'}{' WITH GRANT OPTION' if grantable else ''}"


def allow_connections(source: Session, database: Database, allow: bool) -> None:
    """Unlike a privilege, this also applies to superusers, and to new sessions of the import."""
    source.run(f'ALTER DATABASE {quote(database.source_name)} ALLOW_CONNECTIONS {allow}')


def retire_source(source: Session, database: Database, connectable: bool) -> None:
    """While connections are allowed, only superusers and the import's role can connect, with read-only transactions by default."""
    name = quote(database.source_name)
    roles = ['PUBLIC', *(quote(role) for role, _, _ in read_access(source, database)['grants'] if role)]
    source.run(f"""
        REVOKE CONNECT ON DATABASE {name} FROM {', '.join(roles)} CASCADE;
        GRANT CONNECT ON DATABASE {name} TO CURRENT_USER;
        ALTER DATABASE {name} SET {READ_ONLY} = on;
        ALTER DATABASE {name} ALLOW_CONNECTIONS {connectable}""")


def open_source(source: Session, database: Database, access: Access) -> None:
    name = f'DATABASE {quote(database.source_name)}'
    roles = [None, *source.column('SELECT rolname FROM pg_roles')]
    read_only = dict(setting.split('=', 1) for setting in access['settings']).get(READ_ONLY)
    source.run(';'.join([
        f'REVOKE CONNECT ON {name} FROM CURRENT_USER CASCADE',
        *(grant(kind, name, role, grantable) for role, kind, grantable in access['grants'] if kind == 'CONNECT' and role in roles),
        f"ALTER {name} SET {READ_ONLY} = {source.literal(read_only) if read_only else 'DEFAULT'}",
        f'ALTER {name} ALLOW_CONNECTIONS true',
    ]))


def limit_cluster(databases: list[Database], is_open: bool) -> str:
    """No application is a superuser in the cluster, so a connection limit is sufficient."""
    return ''.join(f'ALTER DATABASE {quote(d.name)} CONNECTION LIMIT {d.connection_limit if is_open else 0};' for d in databases)


def disconnect_clients(session: Session, names: list[str]) -> None:
    """Call this after new connections have been blocked."""
    remaining: list[str] = []

    def terminate() -> bool:
        # A session that has passed the connection checks holds this lock until it appears in pg_stat_activity.
        starting = session.run("""
            SELECT 1 FROM pg_locks JOIN pg_database d ON d.oid = objid
            WHERE classid = 'pg_database'::regclass AND datname = ANY (%s)""", names)
        remaining[:] = session.column("""
            SELECT usename, pg_terminate_backend(pid) FROM pg_stat_activity
            WHERE datname = ANY (%s) AND usesysid IS NOT NULL AND NOT (application_name = %s AND usename = current_user)
                AND pid NOT IN (SELECT active_pid FROM pg_replication_slots WHERE active)""", names, NAME)
        return not starting and not remaining

    try:
        if not wait_until(terminate, 5):
            raise Failure(f'sessions did not end within 5 s (roles: {listed(set(remaining))})')
    except Error as error:
        if error.pgcode == '42501':
            raise Failure(
                "the import's role is not permitted to end a session at the source. Disconnect superusers, and grant pg_signal_backend"
            ) from error
        raise
    if prepared := session.column('SELECT gid FROM pg_prepared_xacts WHERE database = ANY (%s)', names):
        raise Failure(f'prepared transactions are pending: {listed(prepared)}. Commit them or roll them back')
