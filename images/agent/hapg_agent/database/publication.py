"""Gives a complete copy its name. One transaction renames both databases, so an interruption leaves neither of them closed."""
import functools
from concurrent.futures import wait

from hapg_agent.cluster import Cluster
from hapg_agent.common.sql import quote
from hapg_agent.common.system import Failure, background, read_each, wait_until
from hapg_agent.database.live import INCOMPLETE, RETIRE, STAGING, drop_retired_loaders
from hapg_agent.database.source import connect

DISCONNECT = 'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid = ANY ({})'
# RENAME takes this lock, which holds new sessions. It then waits five seconds for the existing ones to end.
LOCKED = "SELECT objid FROM pg_locks WHERE pid = %s AND classid = 'pg_database'::regclass AND mode = 'AccessExclusiveLock'"
REPLAY_SECONDS = 60


def publish(cluster: Cluster, copy: int, name: str, replaced: int | None, previous_name: str) -> dict[str, str]:
    """The numbers are OIDs. Returns warnings by subject."""
    leader = cluster.writable_leader().with_options('synchronous_commit=on')
    with connect(leader) as session, connect(leader) as other:
        names = dict(session.run('SELECT oid, datname FROM pg_database WHERE datconnlimit <> -2 OR oid <> %s', copy))
        if copy not in names or (names[copy] == STAGING and session.run(INCOMPLETE)):
            raise Failure('the loaded copy was dropped, or was lost in a failover', 'lost')
        if names[copy] != name:
            statements = [f'{quote(name)} RENAME TO {quote(previous_name)}'] if names.get(replaced) == name else []
            statements += [f'{quote(names[copy])} RENAME TO {quote(name)}', f'{quote(name)} ALLOW_CONNECTIONS true']
            if prepared := session.column('SELECT gid FROM pg_prepared_xacts WHERE database IN (%s, %s)', name, names[copy]):
                raise Failure(f"these prepared transactions must be committed or rolled back first: {', '.join(prepared)}")
            process = session.connection.get_backend_pid()
            retire = session.column(RETIRE) if names[copy] == STAGING else []
            renaming = background(session.run, ''.join([*(f'ALTER DATABASE {statement};' for statement in statements), *retire]))
            while not wait([renaming], 0.02).done:
                other.run(DISCONNECT.format(LOCKED), process)
            renaming.result()
    errors = read_each(functools.partial(disconnect, cluster, replaced, name), cluster.members)['errors'] if replaced else {}
    warnings = {member: f'its sessions may still read the previous data until they reconnect: {error}' for member, error in errors.items()}
    return warnings | drop_retired_loaders(leader)


def disconnect(cluster: Cluster, oid: int, name: str, member: str) -> None:
    """A session on a replica survives the rename, and would keep reading the replaced database."""
    server = cluster.as_superuser(member)
    unchanged = f"SELECT 1 FROM pg_database WHERE oid = {oid} AND datname = :'name'"
    if not wait_until(lambda: not server.column(unchanged, name=name), REPLAY_SECONDS, 0.2):
        raise Failure(f'it did not replay the change within {REPLAY_SECONDS} s')
    server.psql(DISCONNECT.format(f'SELECT {oid}::oid'))
