"""Drops roles and databases that the manifest no longer declares."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Failure, Json
from hapg_agent.postgres import sessions

USES = '''
WITH roles AS (
  SELECT oid, rolname FROM pg_roles WHERE rolname = ANY (:'roles'::text[])
), databases AS (
  SELECT oid, datname FROM pg_database WHERE datname = ANY (:'databases'::text[])
), sessions AS (
  SELECT datid, usesysid, coalesce(usename, backend_type) AS who FROM pg_stat_activity
  -- The poolers keep idle connections after their clients have left.
  WHERE pid <> pg_backend_pid() AND backend_type <> 'autovacuum worker' AND state IS DISTINCT FROM 'idle'
)
SELECT string_agg(use, '; ' ORDER BY use)
FROM (
  SELECT format('the database %s has %s sessions (%s)', datname, count(*), string_agg(DISTINCT who, ', ')) AS use
  FROM databases d JOIN sessions ON datid = d.oid GROUP BY datname
  UNION ALL
  SELECT format('the database %s has the replication slot %s', datname, slot_name)
  FROM databases d JOIN pg_replication_slots ON datoid = d.oid
  UNION ALL
  SELECT format('the role %s has %s sessions', rolname, count(*))
  FROM roles r JOIN sessions ON usesysid = r.oid WHERE datid IS NULL OR datid NOT IN (SELECT oid FROM databases) GROUP BY rolname
  UNION ALL
  -- Objects in a dropped database are no obstacle.
  SELECT format('the role %s %s %s', rolname, CASE deptype WHEN 'o' THEN 'owns' ELSE 'has privileges on' END,
    CASE WHEN dbid <> 0 THEN format('%s objects in the database %s', count(*), datname) ELSE 'databases or other roles' END)
  FROM roles r JOIN pg_shdepend s ON refclassid = 'pg_authid'::regclass AND refobjid = r.oid LEFT JOIN pg_database d ON d.oid = dbid
  WHERE dbid NOT IN (SELECT oid FROM databases)
    AND NOT (classid = 'pg_database'::regclass AND objid IN (SELECT oid FROM databases))
  GROUP BY rolname, deptype, dbid, datname
) AS found;
'''
DISABLE = r'''
SELECT format('ALTER ROLE %I NOLOGIN', rolname) FROM pg_roles WHERE rolname = ANY (:'roles'::text[]) \gexec
'''
DROP = r'''
SELECT format('DROP DATABASE IF EXISTS %I WITH (FORCE)', datname) FROM pg_database WHERE datname = ANY (:'databases'::text[]) \gexec
SELECT format('DROP ROLE IF EXISTS %s', string_agg(quote_ident(rolname), ', '))
FROM pg_roles WHERE rolname = ANY (:'roles'::text[]) HAVING count(*) > 0 \gexec
'''
PRESENT = '''
SELECT 'role' AS kind, rolname AS name, NULL AS size FROM pg_roles WHERE rolname = ANY (:'roles'::text[])
UNION ALL SELECT 'database', datname, pg_size_pretty(pg_database_size(oid)) FROM pg_database WHERE datname = ANY (:'databases'::text[])
ORDER BY 1 DESC, 2
'''


def run(cluster: Cluster, roles: list[str], databases: list[str], drop: bool) -> list[Json]:
    """Returns those that exist afterward. If one is in use, none is dropped."""
    leader = cluster.writable_leader() if drop else cluster.leader()
    if drop:
        if uses := leader.value(USES, roles=roles, databases=databases):
            raise Failure(f'in use: {uses}')
        # A session would outlast its role, and could then no longer be found by that name.
        leader.psql(DISABLE, roles=roles)
        sessions.end(cluster, leader, sessions.Outdated(roles, [], [], []))
        leader.psql(DROP, roles=roles, databases=databases)
    return leader.records(PRESENT, roles=roles, databases=databases)
