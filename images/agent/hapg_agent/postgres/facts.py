"""The leader's collations, archive queue and transaction ages."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Json

# Autovacuum starts to freeze a table at these settings, so twice the age means that it fails or is held back.
OLD_DATABASES = '''
SELECT datname AS name, counter, age FROM pg_database, LATERAL (VALUES
  ('transaction ID', age(datfrozenxid), 'autovacuum_freeze_max_age'),
  ('multixact ID', mxid_age(datminmxid), 'autovacuum_multixact_freeze_max_age')) counters (counter, age, setting)
WHERE datconnlimit <> -2 AND age > least(2 * current_setting(setting)::bigint, 1.5e9) ORDER BY age DESC LIMIT 10
'''
# PostgreSQL does not show which transaction holds a multixact, so the oldest ones are listed if multixacts are too old.
HOLDERS = f'''
SELECT name, age, slot, coalesce(database, current_database()) AS database, sql FROM (
  SELECT format('session %s of %s (%s)', pid, usename, state), greatest(age(backend_xid), age(backend_xmin)), NULL, NULL::name,
    format('SELECT pg_terminate_backend(%s)', pid)
  FROM pg_stat_activity WHERE backend_type IN ('client backend', 'walsender') AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
  UNION ALL SELECT 'slot ' || slot_name, greatest(age(xmin), age(catalog_xmin)), slot_name, NULL,
    concat('SELECT pg_terminate_backend(' || active_pid || ', 5000); ', format('SELECT pg_drop_replication_slot(%L)', slot_name))
  FROM pg_replication_slots WHERE wal_status IS DISTINCT FROM 'lost'
  UNION ALL SELECT 'prepared transaction ' || gid, age(transaction), NULL, database, format('ROLLBACK PREPARED %L', gid)
  FROM pg_prepared_xacts
) holders (name, age, slot, database, sql)
WHERE age > current_setting('autovacuum_freeze_max_age')::int / 2
  OR (slot IS NULL AND age > (SELECT min(age) / 100 FROM ({OLD_DATABASES}) d WHERE counter = 'multixact ID'))
ORDER BY age DESC LIMIT 10
'''
FACTS = f'''
SELECT (SELECT system_identifier::text FROM pg_control_system()) AS system_id,
  ARRAY(SELECT to_json(d) FROM ({OLD_DATABASES}) d) AS old_databases, ARRAY(SELECT to_json(h) FROM ({HOLDERS}) h) AS holders,
  ARRAY(SELECT datname FROM pg_database WHERE datallowconn AND datcollversion IS DISTINCT FROM pg_database_collation_actual_version(oid))
    AS collation_mismatches,
  (SELECT json_build_object('files', count(*), 'oldest', to_char(greatest(clock_timestamp() - min(modification), '0'), 'DD.HH24:MI:SS'))
    FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready') AS archive,
  -- This session overrides the parameter.
  coalesce((SELECT setting FROM pg_file_settings WHERE name = 'local_preload_libraries' ORDER BY seqno DESC LIMIT 1), '') AS libraries
'''


def read(cluster: Cluster, leader: str) -> Json:
    return cluster.open(leader).records(FACTS, timeout=15)[0]
