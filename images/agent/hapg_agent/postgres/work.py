"""The work that stopping a member would interrupt, and the sessions that block a replica's replay. It never reads query text."""
import time

from hapg_agent.cluster import Cluster
from hapg_agent.common.sql import Endpoint, literal
from hapg_agent.common.system import Json, read_each

# A transaction is listed from this age in seconds. A backup, a dump and an index build are listed at any age.
LONG = 10
STARTUP = "SELECT pid, wait_event_type, wait_event FROM pg_stat_activity WHERE backend_type = 'startup'"
PAUSED = "CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() <> 'not paused' ELSE false END"
# pg_blocking_pids does not know the startup process. PostgreSQL does not show which snapshot or buffer pin is in conflict with replay,
# so the session with the oldest snapshot counts as the cause.
BLOCKERS = f'''
SELECT coalesce(a.leader_pid, a.pid) AS pid
FROM ({STARTUP}) startup JOIN pg_locks wanted ON wanted.pid = startup.pid AND NOT wanted.granted
  JOIN pg_locks held ON held.granted AND (held.locktype, held.database, held.relation) = ('relation', wanted.database, wanted.relation)
  JOIN pg_stat_activity a ON a.pid = held.pid AND a.pid <> startup.pid
WHERE startup.wait_event_type = 'Lock'
UNION (
  SELECT a.pid FROM ({STARTUP}) startup, pg_stat_activity a
  WHERE (startup.wait_event_type = 'BufferPin' OR startup.wait_event IN ('RecoveryConflictSnapshot', 'RecoveryConflictTablespace'))
    AND a.backend_type = 'client backend' AND a.backend_xmin IS NOT NULL AND a.pid <> pg_backend_pid()
  ORDER BY age(a.backend_xmin) DESC, a.xact_start LIMIT 1
)
'''
# A pooler's connection keeps the application name of its last client, so a dump must have a transaction. A concurrent index build
# consists of several transactions. The session of pgBackRest is idle.
SESSIONS = f'''
SELECT pid, kind, coalesce(usename, '') AS role, datname AS database, extract(epoch FROM started)::text AS started,
  floor(greatest(extract(epoch FROM clock_timestamp() - started), 0)) AS seconds, blocks_replay
FROM pg_stat_activity, LATERAL (SELECT
  CASE
    WHEN application_name = 'pgBackRest [backup]' OR pid IN (SELECT pid FROM pg_stat_progress_basebackup) THEN 'Backup'
    WHEN application_name IN ('pg_dump', 'pg_dumpall') AND xact_start IS NOT NULL THEN 'Dump'
    WHEN pid IN (SELECT pid FROM pg_stat_progress_create_index WHERE command ~ 'INDEX') THEN 'IndexBuild'
    ELSE 'Transaction'
  END AS kind,
  pid IN ({BLOCKERS}) AS blocks_replay,
  application_name IN ('Patroni heartbeat', 'Patroni restapi') AND usename = current_user
    OR usename = {{monitor}} AND application_name !~ 'psql$' AS is_housekeeping
) class, LATERAL (SELECT
  CASE WHEN kind = 'Backup' THEN backend_start ELSE coalesce(least(xact_start, query_start), backend_start) END AS started
) since
WHERE (backend_type = 'client backend' OR kind = 'Backup') AND pid <> pg_backend_pid()
  AND (blocks_replay OR kind <> 'Transaction' OR NOT is_housekeeping AND xact_start < clock_timestamp() - {{long}} * interval '1 s')
ORDER BY blocks_replay DESC, kind = 'Transaction', since.started, pid
'''
WORK = f'''
SELECT ARRAY(SELECT to_json(s) FROM ({{sessions}}) s) AS sessions, pg_last_wal_replay_lsn() AS replayed, {PAUSED} AS replay_paused
'''


def identity(session: Json) -> str:
    return f"{session['pid']} {session['started']}"


def describe(found: list[Json]) -> str:
    listed = [f"process {s['pid']} of role {s['role']} in database {s['database']} after {s['seconds']} s" for s in found[:3]]
    return ', '.join(listed) + (f' and {len(found) - 3} more' if len(found) > 3 else '')


def sessions(cluster: Cluster, long: int = LONG) -> str:
    """Returns the query that lists the sessions."""
    return SESSIONS.format(monitor=literal(cluster.monitor_user), long=long)


def blocks_replay(work: Json) -> bool:
    return any(session['blocks_replay'] for session in work['sessions'])


def read_member(cluster: Cluster, server: Endpoint) -> Json:
    """Short conflicts are normal, so replay counts as blocked only if it is at the same position a second later."""
    def sample() -> Json:
        return server.with_options('statement_timeout=5s').records(WORK.format(sessions=sessions(cluster)), timeout=15)[0]

    work = first = sample()
    if blocks_replay(first):
        time.sleep(1)
        work = sample()
    found = work['sessions']
    if work['replayed'] != first['replayed']:
        found = [s | {'blocks_replay': False} for s in found if s['kind'] != 'Transaction' or s['seconds'] >= LONG]
    return {'sessions': found, 'replay_paused': work['replay_paused']}


def read(cluster: Cluster) -> Json:
    return read_each(lambda member: read_member(cluster, cluster.open(member)), cluster.members)
