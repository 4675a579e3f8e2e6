"""What runs on each member: connections, lock queues, temporary files, slots, and the traces of a crash."""
import contextlib
import re
import time

from hapg_agent.cluster import NO_LIBRARIES, Cluster, fall_back
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, Json, read_each
from hapg_agent.postgres import locks, slots

# The number of queues, and of sessions with temporary files, that are reported for one member.
REPORTED = 5
# The logins that are attempted while other reads occupy the connections that are reserved for superusers.
ATTEMPTS = 8

# One row for the server, and one for each role and database that has a limit and at least one connection.
CONNECTIONS = '''
WITH clients AS (SELECT usesysid, datid FROM pg_stat_activity WHERE backend_type = 'client backend')
SELECT 'server' AS scope, '' AS name, count(*) AS used, current_setting('max_connections')::int AS limit,
  current_setting('superuser_reserved_connections')::int + coalesce(current_setting('reserved_connections', true)::int, 0) AS reserved
FROM clients
UNION ALL
SELECT 'role', rolname::text, count(*), rolconnlimit, 0
FROM clients JOIN pg_roles r ON r.oid = usesysid WHERE rolconnlimit > 0 AND NOT rolsuper GROUP BY rolname, rolconnlimit
UNION ALL
SELECT 'database', datname::text, count(*), datconnlimit, 0
FROM clients JOIN pg_database d ON d.oid = datid WHERE datconnlimit > 0 GROUP BY datname, datconnlimit
'''
CLIENTS = '''
SELECT usename AS role, usesysid::bigint AS role_oid, datname AS database, datid::bigint AS database_oid,
  coalesce(host(client_addr), '') AS address,
  CASE WHEN wait_event_type = 'Lock' THEN 'waiting for a lock' ELSE coalesce(state, 'starting') END AS state, count(*)
FROM pg_stat_activity WHERE backend_type = 'client backend' AND usename IS NOT NULL AND datname IS NOT NULL AND pid <> pg_backend_pid()
GROUP BY 1, 2, 3, 4, 5, 6
'''
SESSIONS = '''
SELECT pid::bigint, usename AS role, datname AS database, datid::bigint AS database_oid, NULL AS prepared,
  CASE WHEN wait_event = 'SyncRep' THEN 'committing' WHEN backend_type = 'client backend' THEN coalesce(state, 'starting')
    ELSE backend_type END AS state,
  extract(epoch FROM clock_timestamp() - xact_start) AS transaction_seconds,
  extract(epoch FROM clock_timestamp() - state_change) AS state_seconds, CASE WHEN state <> 'idle' THEN query ELSE '' END AS statement
FROM pg_stat_activity
UNION ALL
SELECT -transaction::text::bigint, owner, database, NULL, gid, 'prepared', age, age, ''
FROM pg_prepared_xacts, extract(epoch FROM clock_timestamp() - prepared) age
'''
# A name contains its creator's process ID. Parallel operations use directories, which pg_ls_tmpdir omits. Files can vanish meanwhile.
TEMPORARY = f'''
SELECT coalesce(leader_pid, creator) AS pid, sum((pg_stat_file(path, true)).size) AS bytes FROM (
  SELECT substring(name FROM '^pgsql_tmp([0-9]+)')::int AS creator, concat_ws('/', 'base/pgsql_tmp', name, file) AS path
  FROM pg_ls_dir('base/pgsql_tmp', true, false) name
    LEFT JOIN LATERAL (SELECT pg_ls_dir('base/pgsql_tmp/' || name, true, false) WHERE name LIKE '%fileset') files (file) ON true
) files LEFT JOIN pg_stat_activity ON pid = creator
GROUP BY 1 ORDER BY 2 DESC NULLS LAST LIMIT {REPORTED}
'''
# The column synced exists since PostgreSQL 17.
SLOTS = '''
SELECT slot_name AS name, active, coalesce((to_json(s) ->> 'synced')::bool, false) AS synced,
  greatest(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - restart_lsn, 0) AS retained_bytes
FROM pg_replication_slots s
'''
# Crash recovery discards the statistics. If only a child process has crashed, the postmaster keeps running and replaces the checkpointer.
# The files belong to the container's cgroup, in version 2 and version 1.
RECOVERY = '''
SELECT stats_reset AS statistics_reset, now() AS now,
  (SELECT backend_start FROM pg_stat_activity WHERE backend_type = 'checkpointer'
    AND backend_start > pg_postmaster_start_time() + '5s') AS sessions_reset,
  substring(coalesce(pg_read_file('/sys/fs/cgroup/memory.events', 0, 4096, true),
    pg_read_file('/sys/fs/cgroup/memory/memory.oom_control', 0, 4096, true)) FROM 'oom_kill ([0-9]+)')::int AS memory_kills
FROM pg_stat_archiver
'''
LISTS = {'connections': CONNECTIONS, 'clients': CLIENTS, 'sessions': SESSIONS, 'locks': locks.LOCKS, 'temporary': TEMPORARY, 'slots': SLOTS}
# Only system views are read, so a lock on a user's table cannot block this query.
ACTIVITY = f'''
SELECT NOT pg_is_in_recovery() AS primary, (SELECT to_json(r) FROM ({RECOVERY}) r) AS recovery, ARRAY({slots.LOST}) AS lost_slots,
  {', '.join(f'ARRAY(SELECT to_json(r) FROM ({query}) r) AS {name}' for name, query in LISTS.items())}
'''
RELATION = "SELECT relnamespace::regnamespace || '.' || quote_ident(relname) FROM pg_class WHERE oid = :oid"


def read(cluster: Cluster) -> Json:
    result = read_each(lambda member: snapshot(cluster, member), cluster.members)
    snapshots = result['values']
    servers = {member: locks.Server(member, found.pop('sessions'), found.pop('locks')) for member, found in snapshots.items()}
    primary = next((servers[member] for member, found in snapshots.items() if found['primary']), None)
    for member, found in snapshots.items():
        server, endpoint = servers[member], found.pop('endpoint')
        found['queues'] = [describe_queue(queue, server, endpoint) for queue in server.queues(primary)[:REPORTED]]
        found['temporary'] = [
            {'session': describe_session(server.sessions[files['pid']]), 'bytes': files['bytes']}
            for files in found['temporary'] if files['bytes'] and files['pid'] in server.sessions
        ]
    return result


def snapshot(cluster: Cluster, member: str) -> Json:
    endpoint = cluster.as_superuser(member).with_options(NO_LIBRARIES, 'statement_timeout=10s', 'jit=off')
    attempts = ATTEMPTS
    while True:
        attempts -= 1
        try:
            return endpoint.records(ACTIVITY, timeout=15)[0] | {'endpoint': endpoint}
        except Failure as failure:
            if not attempts:
                raise
            if 'too many clients' in str(failure):
                time.sleep(0.25)
            else:
                endpoint = fall_back(endpoint, failure)


def describe_session(session: Json) -> Json:
    """The response is written to the job's log. The statement therefore ends before its first string constant or inner comment."""
    statement = re.sub(r'(?s)^(\s|--[^\n]*\n|/\*((?!/\*|\*/).)*\*/)+', '', session['statement'] or '')
    start, *rest = re.split(r"'|\$(?![0-9])|--|/\*", statement, maxsplit=1)
    text = ' '.join(start.split())
    fields = {name: session[name] for name in ('member', 'pid', 'role', 'database', 'state', 'prepared', 'transaction_seconds')}
    return fields | {'statement': f'{text[:200]} ...' if rest or len(text) > 200 else text}


def describe_queue(queue: locks.Queue, server: locks.Server, endpoint: Endpoint) -> Json:
    return {
        'holders': [describe_session(holder) for holder in queue.holders],
        'head': describe_session(server.sessions[queue.head.session]),
        'head_is_ddl': queue.head.is_ddl,
        'relation': relation_name(queue.head, server, endpoint),
        'waiters': len({wait.session for wait in queue.waits}),
        'blocks_table': any(wait.kind == 'relation' and not wait.is_ddl for wait in queue.waits),
        'longest_wait_seconds': max(wait.seconds for wait in queue.waits),
    }


def relation_name(wait: locks.Lock, server: locks.Server, endpoint: Endpoint) -> str | None:
    """Returns None if the name is unknown. A login to a database with a locked catalog would join the queue."""
    row = server.relation_lock(wait)
    if row is None or row.relation is None:
        return None
    # A system catalog has the same OID in every database.
    if row.relation >= locks.USER_OIDS:
        database: str | None = next((s['database'] for s in server.sessions.values() if s['database_oid'] == row.database), None)
        if database is None or server.has_locked_catalog(row.database):
            return None
        endpoint = endpoint.replace(dbname=database)
    with contextlib.suppress(Failure):
        return next(iter(endpoint.with_options('lock_timeout=500ms').column(RELATION, oid=row.relation, timeout=3)), None)
    return None
