"""Whether each member accepts the superuser, and what prevents logins or writes on the primary."""
from hapg_agent.cluster import COMMITS_WAIT, Cluster
from hapg_agent.common.system import Failure, Json, describe, in_parallel, secret
from hapg_agent.postgres import internal
from hapg_agent.postgres.passwords import matches

# Settings that make writes or nearly all statements fail: read-only transactions, and timeouts below 100 ms.
BLOCKING = '^(default_transaction_read_only=(on|t|y|1)|(statement|transaction|idle_session)_timeout=[1-9][0-9]? *(ms)?$)'
SERVER = f'''
SELECT NOT pg_is_in_recovery() AS primary,
  ARRAY(SELECT name FROM pg_file_settings WHERE applied AND name || '=' || setting ~* '{BLOCKING}') AS blocking,
  {COMMITS_WAIT} AS commits_wait,
  ARRAY(SELECT name FROM pg_file_settings WHERE sourcefile ~ 'postgresql[.]auto[.]conf$' AND error IS NOT NULL AND name <> '') AS unapplied
'''
BARRIERS = f'''
SELECT * FROM (
  SELECT CASE WHEN rolname IS NULL THEN 'Missing' WHEN NOT rolcanlogin THEN 'Disabled' WHEN rolvaliduntil < now() THEN 'Expired'
    WHEN rolconnlimit = 0 AND NOT rolsuper THEN 'Limit' END, name, NULL, NULL
  FROM unnest(:'roles'::text[]) name LEFT JOIN pg_roles ON rolname = name
  UNION ALL
  SELECT CASE WHEN datname IS NULL THEN 'Missing' WHEN NOT datallowconn THEN 'Disabled' WHEN datconnlimit = 0 THEN 'Limit' END,
    NULL, name, NULL
  FROM unnest(:'databases'::text[]) name LEFT JOIN pg_database ON datname = name
  UNION ALL
  SELECT 'Setting', rolname, datname, split_part(line, '=', 1)
  FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) line
  WHERE line ~* '{BLOCKING}' AND (setrole = 0 OR rolname = ANY (:'roles'::text[]))
    AND (setdatabase = 0 OR datname = ANY (:'databases'::text[]) OR datname IN ('postgres', :'monitor'))
) barrier (kind, role, database, setting)
WHERE kind IS NOT NULL
'''
PASSWORDS = "SELECT rolname, rolpassword FROM pg_authid WHERE rolname = ANY (:'roles'::text[])"


def read(cluster: Cluster, roles: dict[str, str], databases: list[str]) -> list[Json]:
    """The roles come with the names of their secrets."""
    def examine(member: str) -> Json:
        empty: Json = {
            'name': member, 'error': None, 'primary': False, 'blocking': [], 'commits_wait': False, 'unapplied': [],
            'wrong_passwords': [], 'barriers': [], 'objects': [],
        }
        try:
            server = cluster.open(member).with_options('statement_timeout=5s')
            found = empty | server.records(SERVER, timeout=15)[0]
            if found['primary']:
                found['barriers'] = server.records(BARRIERS, roles=list(roles), databases=databases, monitor=cluster.monitor_user)
                found['objects'] = internal.read(cluster, server)
                stored = server.rows(PASSWORDS, roles=list(roles))
                found['wrong_passwords'] = [role for role, verifier in stored if not matches(role, secret(roles[role]), verifier)]
            return found
        except Failure as failure:
            error = describe(failure).removeprefix('psql: error: ')
            return empty | {'error': error, 'wrong_passwords': [cluster.superuser] if 'password authentication failed' in error else []}

    return in_parallel(examine, cluster.members)
