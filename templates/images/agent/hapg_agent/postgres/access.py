"""Whether each member accepts the superuser, and what prevents logins or writes on the primary."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Failure, Json, describe, in_parallel, secret
from hapg_agent.postgres.passwords import matches

SERVER = '''
SELECT NOT pg_is_in_recovery() AS primary,
  coalesce(greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0', 0) AS position,
  EXISTS (SELECT FROM pg_file_settings WHERE name = 'default_transaction_read_only' AND applied AND setting ~* '^(on|t|y|1)') AS read_only,
  NOT pg_is_in_recovery() AND current_setting('synchronous_standby_names') <> ''
    AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')) AS commits_wait,
  ARRAY(SELECT name FROM pg_file_settings WHERE sourcefile ~ 'postgresql[.]auto[.]conf$' AND error IS NOT NULL AND name <> '') AS unapplied
'''
BARRIERS = '''
SELECT * FROM (
  SELECT CASE WHEN rolname IS NULL THEN 'Missing' WHEN NOT rolcanlogin THEN 'Disabled' WHEN rolvaliduntil < now() THEN 'Expired'
    WHEN rolconnlimit = 0 AND NOT rolsuper THEN 'Limit' END, name, NULL
  FROM unnest(:'roles'::text[]) name LEFT JOIN pg_roles ON rolname = name
  UNION ALL
  SELECT CASE WHEN datname IS NULL THEN 'Missing' WHEN NOT datallowconn THEN 'Disabled' WHEN datconnlimit = 0 THEN 'Limit' END, NULL, name
  FROM unnest(:'databases'::text[]) name LEFT JOIN pg_database ON datname = name
  UNION ALL
  SELECT 'ReadOnly', rolname, datname
  FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) line
  WHERE line ~* '^default_transaction_read_only=(on|t|y|1)'
    AND (setrole = 0 OR rolname = ANY (:'roles'::text[])) AND (setdatabase = 0 OR datname = ANY (:'databases'::text[]))
) barrier (kind, role, database)
WHERE kind IS NOT NULL
'''
PASSWORDS = "SELECT rolname, rolpassword FROM pg_authid WHERE rolname = ANY (:'roles'::text[])"


def read(cluster: Cluster, roles: dict[str, str], databases: list[str]) -> list[Json]:
    """The roles come with the names of their secrets."""
    def examine(member: str) -> Json:
        server = cluster.as_superuser(member).with_options('statement_timeout=5s')
        empty: Json = {
            'name': member, 'error': None, 'primary': False, 'position': 0, 'read_only': False, 'commits_wait': False, 'unapplied': [],
            'wrong_passwords': [], 'barriers': [],
        }
        try:
            found = empty | server.records(SERVER, timeout=15)[0]
            if found['primary']:
                found['barriers'] = server.records(BARRIERS, roles=list(roles), databases=databases)
                stored = server.rows(PASSWORDS, roles=list(roles))
                found['wrong_passwords'] = [role for role, verifier in stored if not matches(role, secret(roles[role]), verifier)]
            return found
        except Failure as failure:
            error = describe(failure).removeprefix('psql: error: ')
            return empty | {'error': error, 'wrong_passwords': [cluster.superuser] if 'password authentication failed' in error else []}

    return in_parallel(examine, cluster.members)
