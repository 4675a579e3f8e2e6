"""What exists only on the leader, so that a leader change would lose it."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Json, in_parallel

# Patroni saves the declared slots in the data directory. An import recovers from the loss of its own slots.
SLOTS = """
SELECT slot_name FROM pg_replication_slots
WHERE NOT temporary AND wal_status IS DISTINCT FROM 'lost' AND slot_name !~ '^(patroni|hapostgres_import)_'
  AND (pg_read_file('patroni.dynamic.json', 0, 1 << 24, true)::jsonb -> 'slots' ? slot_name) IS NOT TRUE
ORDER BY 1
"""
# Only an unlogged relation has an initialization fork, so most databases need no login.
DATABASES = """
SELECT datname AS name, datallowconn AS is_open FROM pg_database d
WHERE NOT pg_is_in_recovery() AND datconnlimit <> -2 AND EXISTS (
  SELECT FROM (
    SELECT 'base' UNION ALL
    SELECT concat_ws('/', 'pg_tblspc', space, version)
    FROM pg_ls_dir('pg_tblspc') space, pg_ls_dir('pg_tblspc/' || space, true, false) version
  ) tablespaces (path), pg_ls_dir(path || '/' || d.oid, true, false) file WHERE file LIKE '%init')
ORDER BY 1
"""
# A query on a table would wait for its lock, and planning it could run the owner's functions.
UNLOGGED = """
SELECT current_database() AS database, c.oid::regclass::text AS name, relkind = 'S' AS is_sequence, size AS bytes,
  pg_stat_get_live_tuples(c.oid) AS rows
FROM (SELECT * FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S') OFFSET 0) c,
  pg_stat_file(pg_relation_filepath(c.oid), true)
WHERE relnamespace::regnamespace::text <> 'hapostgres_import' AND CASE
  WHEN relkind = 'r' THEN size > 0
  WHEN EXISTS (
    SELECT FROM pg_depend JOIN pg_class t ON t.oid = refobjid
    WHERE classid = 'pg_class'::regclass AND objid = c.oid AND refobjsubid > 0 AND t.relpersistence = 'u') THEN false
  ELSE pg_sequence_last_value(c.oid) IS NOT NULL END
ORDER BY 2
"""


def read(cluster: Cluster, leader: str) -> Json:
    server = cluster.open(leader)
    databases = server.records(DATABASES)
    found = in_parallel(lambda name: server.replace(dbname=name).records(UNLOGGED), [d['name'] for d in databases if d['is_open']], 4)
    return {
        'unlogged': [relation for relations in found for relation in relations],
        'closed_databases': [database['name'] for database in databases if not database['is_open']],
        'slots': server.column(SLOTS),
    }
