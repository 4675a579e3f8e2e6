"""Reads and changes the roles and databases of the manifest."""
import re

from hapg_agent.cluster import NO_LIBRARIES, Cluster
from hapg_agent.common.system import Json, secret
from hapg_agent.postgres import internal, sessions

SHARED = '''
SELECT 'role', rolname, what, detail, value
FROM pg_authid r, LATERAL (
  VALUES
    ('', '', ''),
    ('login', '', CASE WHEN rolcanlogin THEN 'yes' ELSE 'no' END),
    ('password', '', CASE WHEN rolpassword IS NULL THEN 'no' ELSE 'yes' END),
    ('createDatabase', '', CASE WHEN rolcreatedb THEN 'yes' ELSE 'no' END),
    ('connectionLimit', '', rolconnlimit::text)
  UNION
  SELECT 'createRole', '', 'yes' WHERE rolcreaterole
  UNION
  SELECT 'replication', '', 'yes' WHERE rolreplication
  UNION
  SELECT 'validUntil', '', regexp_replace(to_char(rolvaliduntil AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS'), ' 00:00:00$', '')
  WHERE isfinite(rolvaliduntil)
  UNION
  SELECT 'memberOf', pg_get_userbyid(roleid), pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = r.oid
  UNION
  SELECT 'setting ' || split_part(line, '=', 1), '', substr(line, strpos(line, '=') + 1)
  FROM pg_db_role_setting, unnest(setconfig) AS line WHERE setrole = r.oid AND setdatabase = 0
) AS said (what, detail, value)
WHERE rolname = ANY (:'roles'::text[]);

SELECT 'database', datname, what, detail, value
FROM pg_database d, LATERAL (
  VALUES
    ('', '', ''),
    ('owner', '', pg_get_userbyid(datdba)),
    ('encoding', '', pg_encoding_to_char(encoding)),
    -- Version 17 renamed the column of the ICU locale.
    ('locale', '', CASE datlocprovider
      WHEN 'c' THEN 'libc ' || datcollate
      WHEN 'i' THEN 'icu ' || coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale')
      ELSE 'builtin ' || (to_jsonb(d) ->> 'datlocale') END),
    -- These are the default privileges of PUBLIC.
    ('open to every role', '', CASE
      WHEN ARRAY(SELECT privilege_type FROM aclexplode(coalesce(datacl, acldefault('d', datdba))) WHERE grantee = 0 ORDER BY 1)
        = ARRAY['CONNECT', 'TEMPORARY'] THEN 'yes' ELSE 'no' END)
  UNION
  SELECT 'connectionLimit', '', datconnlimit::text WHERE datconnlimit <> -1
  UNION
  SELECT 'rights of ' || pg_get_userbyid(grantee), privilege_type, privilege_type FROM aclexplode(datacl)
  WHERE grantee NOT IN (0, datdba)
  UNION
  SELECT 'setting ' || split_part(line, '=', 1), '', substr(line, strpos(line, '=') + 1)
  FROM pg_db_role_setting, unnest(setconfig) AS line WHERE setrole = 0 AND setdatabase = d.oid
) AS said (what, detail, value)
WHERE datname = ANY (:'databases'::text[]);

-- The objects of every cluster, and the names of undeclared ones.
SELECT kind, name, what, detail, value
FROM (
  SELECT 'database' AS kind, datname::text AS name, 'open to every role' AS what, '' AS detail, CASE
    WHEN EXISTS (SELECT FROM aclexplode(coalesce(datacl, acldefault('d', datdba))) WHERE grantee = 0) THEN 'yes' ELSE 'no' END AS value
  FROM pg_database WHERE datname = 'template1'
  UNION
  SELECT 'role', pg_get_userbyid(member)::text, 'memberOf', rolname::text, rolname::text
  FROM pg_auth_members JOIN pg_roles g ON g.oid = roleid
  WHERE rolname = 'pg_use_reserved_connections' AND pg_has_role(member, roleid, 'USAGE')
    AND pg_get_userbyid(member) <> ALL (:'roles'::text[])
  UNION
  SELECT 'role', rolname::text, 'other', '', '' FROM pg_roles WHERE rolname !~ '^pg_' AND rolname <> ALL (:'roles'::text[])
  UNION
  SELECT 'role', rolname::text, 'access', '', 'login and memberships' FROM pg_authid r
  WHERE rolname !~ '^pg_' AND rolname <> ALL (:'roles'::text[]) AND (rolcanlogin OR rolpassword IS NOT NULL OR rolcreatedb
    OR rolcreaterole OR rolreplication OR EXISTS (SELECT FROM pg_auth_members WHERE member = r.oid))
  UNION
  SELECT 'database', datname::text, 'other', '',
    CASE WHEN datallowconn AND has_database_privilege('public', oid, 'CONNECT') THEN 'open' ELSE '' END
  FROM pg_database WHERE datname NOT IN ('postgres', 'template0', 'template1') AND datname <> ALL (:'databases'::text[])
) AS said;
'''
DATABASE = '''
WITH tables AS (
  SELECT oid, relnamespace, relowner, relacl FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f')
), later AS (
  SELECT defaclnamespace AS schema, defaclrole AS maker, grantee, privilege_type
  FROM pg_default_acl, aclexplode(defaclacl) WHERE defaclobjtype = 'r' AND defaclnamespace <> 0
), granted AS (
  SELECT relnamespace AS schema, grantee, privilege_type FROM tables, aclexplode(relacl) WHERE grantee <> relowner
  UNION
  SELECT schema, grantee, privilege_type FROM later
)
SELECT 'database', current_database(), what, detail, value
FROM (
  SELECT 'extension ' || extname || part, '', value
  FROM pg_extension JOIN pg_namespace n ON n.oid = extnamespace,
    LATERAL (VALUES ('', ''), (' version', extversion), (' schema', nspname::text)) AS parts (part, value)
  UNION
  SELECT 'table hapostgres.outcome', '', CASE
    WHEN to_regclass('hapostgres.outcome_at') IS NOT NULL AND has_schema_privilege('public', relnamespace, 'USAGE')
      AND has_table_privilege('public', oid, 'SELECT') AND has_table_privilege('public', oid, 'INSERT')
      AND has_any_column_privilege('public', oid, 'UPDATE')
      AND has_function_privilege('public', to_regprocedure('hapostgres.forget_outcomes()'), 'EXECUTE')
    -- The statements run as the database's owner, who cannot change the table of another role.
    OR NOT pg_has_role((SELECT datdba FROM pg_database WHERE datname = current_database()), relowner, 'USAGE')
    THEN '' ELSE 'incomplete' END
  FROM pg_class WHERE oid = to_regclass('hapostgres.outcome')
  UNION
  SELECT 'schema ' || nspname, '', pg_get_userbyid(nspowner) FROM pg_namespace WHERE nspname !~ '^pg_'
  UNION
  SELECT 'rights of ' || pg_get_userbyid(grantee) || ' in ' || nspname, privilege_type, privilege_type
  FROM pg_namespace, aclexplode(nspacl) WHERE grantee NOT IN (0, nspowner) AND nspname !~ '^pg_'
  UNION
  -- On all tables, or only on some of them.
  SELECT 'rights of ' || pg_get_userbyid(grantee) || ' in ' || nspname, privilege_type,
    CASE
      WHEN EXISTS (SELECT FROM tables WHERE relnamespace = n.oid AND NOT has_table_privilege(grantee, tables.oid, privilege_type))
      THEN privilege_type || ' in part' ELSE privilege_type
    END
  FROM granted JOIN pg_namespace n ON n.oid = schema WHERE grantee <> 0 AND nspname !~ '^pg_'
  UNION
  SELECT 'rights of ' || pg_get_userbyid(grantee) || ' in ' || nspname,
    privilege_type || ' of later tables of ' || pg_get_userbyid(maker), privilege_type
  FROM later JOIN pg_namespace n ON n.oid = schema WHERE grantee <> 0
) AS said (what, detail, value);
'''
# The database's owner can put anything under this name. COPY reads only a table, so it cannot run the code of a view.
FILES = r'''
SELECT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('hapostgres.sql_file') AND relkind = 'r') AS there \gset
\if :there
COPY hapostgres.sql_file (file, sha256) TO STDOUT;
\endif
'''


def read(cluster: Cluster, roles: list[str], databases: list[str], standby: bool) -> list[Json]:
    """Returns an item for each property that a manifest can declare."""
    server = cluster.leader('any' if standby else 'read-write').with_options(NO_LIBRARIES)
    rows = server.rows(SHARED, roles=roles, databases=databases)
    for name in [name for kind, name, what, _, _ in rows if (kind, what) == ('database', '')]:
        database = server.replace(dbname=name)
        rows += database.rows(DATABASE)
        files = re.findall(r'(?m)^([a-zA-Z0-9_./-]+)\t([0-9a-f]{64})$', database.psql(FILES))
        rows += [['database', name, f'file {file}', '', digest] for file, digest in files]
    return internal.items(rows) + internal.read(cluster, server)


def change(
    cluster: Cluster, roles: list[str], databases: list[str], script: str, passwords: dict[str, str], outdated: sessions.Outdated,
) -> Json:
    """The passwords are secret names, by the variable that the script reads."""
    # The script starts each session by setting a safe search path. The script of postgis_tiger_geocoder resets it, and then needs public.
    leader = cluster.writable_leader()
    try:
        leader.with_options('search_path=public').psql(script, hidden={name: secret(file) for name, file in passwords.items()})
    finally:
        # The statements before a failure have been committed, and the next deployment will not repeat them.
        warnings = sessions.end(cluster, leader, outdated)
    return {'items': read(cluster, roles, databases, standby=False), 'warnings': warnings}
