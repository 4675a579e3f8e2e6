"""The roles, databases and functions that the cluster itself needs. The counterpart is InternalObjects.cs."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Json, secret

# A superuser passes every privilege test, but the repair removes that attribute.
OBJECTS = r'''
WITH own AS (SELECT * FROM pg_roles WHERE rolname = ANY (:'own'::text[]))
SELECT 'role', rolname::text, what, detail, value
FROM own r, LATERAL (
  VALUES ('', '', ''), ('attributes', '', concat_ws(' ',
    CASE WHEN rolcanlogin THEN 'LOGIN' ELSE 'NOLOGIN' END, CASE WHEN rolsuper THEN 'SUPERUSER' END,
    CASE WHEN NOT rolinherit THEN 'NOINHERIT' END, CASE WHEN rolreplication THEN 'REPLICATION' END,
    CASE WHEN rolcreatedb THEN 'CREATEDB' END, CASE WHEN rolcreaterole THEN 'CREATEROLE' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END,
    'CONNECTION LIMIT ' || nullif(rolconnlimit, -1), 'VALID UNTIL ' || nullif(rolvaliduntil, 'infinity')))
  UNION ALL
  SELECT 'memberOf', 'pg_monitor', 'pg_monitor' WHERE pg_has_role(r.oid, 'pg_monitor', 'USAGE') AND NOT rolsuper
  UNION ALL
  SELECT 'privileges', 'postgres', 'CONNECT' FROM pg_database
  WHERE datname = 'postgres' AND has_database_privilege(r.oid, pg_database.oid, 'CONNECT') AND NOT rolsuper
  UNION ALL
  SELECT 'privileges', p.oid::regprocedure::text, 'EXECUTE' FROM pg_proc p, aclexplode(proacl)
  WHERE proname IN ('pg_ls_dir', 'pg_stat_file', 'pg_read_binary_file') AND grantee = r.oid
) AS item (what, detail, value)
UNION ALL
SELECT 'database', datname, what, '', value
FROM pg_database d, LATERAL (
  VALUES ('', ''), ('owner', pg_get_userbyid(datdba)::text),
    ('connections', CASE WHEN NOT datallowconn THEN 'disabled' WHEN datconnlimit <> -1 THEN 'limited'
      WHEN NOT has_database_privilege(datdba, d.oid, 'CONNECT') THEN 'revoked' ELSE 'allowed' END),
    ('temporary tables for every role', CASE WHEN has_database_privilege('public', d.oid, 'TEMPORARY') THEN 'yes' ELSE 'no' END)
) AS item (what, value)
WHERE datname IN ('postgres', :'monitor')
UNION ALL
SELECT 'database', current_database(), 'function pgbouncer.user_lookup', regexp_replace(prosrc, '\s', '', 'g'), ''
FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace JOIN pg_roles o ON o.oid = proowner, own pooler
WHERE nspname = 'pgbouncer' AND proname = 'user_lookup' AND pooler.rolname = :'pooler' AND prosecdef AND o.rolsuper
  AND proconfig = ARRAY['search_path=pg_catalog, pg_temp'] AND NOT has_function_privilege('public', p.oid, 'EXECUTE')
  AND has_function_privilege(pooler.oid, p.oid, 'EXECUTE') AND has_schema_privilege(pooler.oid, n.oid, 'USAGE') AND NOT pooler.rolsuper
'''


def items(rows: list[list[str]]) -> list[Json]:
    return [dict(zip(('kind', 'name', 'what', 'detail', 'value'), row)) for row in rows]


def read(cluster: Cluster, server: Endpoint) -> list[Json]:
    own = [cluster.replication_user, cluster.rewind_user, cluster.monitor_user, cluster.pooler_user]
    return items(server.rows(OBJECTS, own=own, monitor=cluster.monitor_user, pooler=cluster.pooler_user))


def restore(cluster: Cluster, leader: str, script: str, passwords: dict[str, str]) -> None:
    """The commits wait for no replica, because the replicas may be locked out."""
    server = cluster.open(leader).with_options('synchronous_commit=local')
    server.psql(script, hidden={name: secret(file) for name, file in passwords.items()})
