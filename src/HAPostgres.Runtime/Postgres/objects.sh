#!/usr/bin/env bash
# Runs HAPG_SQL, where there is any, and says what the server then has of HAPG_ROLES and HAPG_DATABASES: one line for each thing that a
# manifest can say, [kind, name, what, value]. It asks the leader among HAPG_HOSTS, or with HAPG_SESSION=any the first that answers.
set -euo pipefail
server="port=$HAPG_PORT user=$HAPG_SUPERUSER sslmode=verify-full"
# Of several hosts, libpq would ask a replica first at every connection, which may not have a new database yet.
host=$(psql --no-psqlrc --command='\echo :HOST' "host=$HAPG_HOSTS $server dbname=postgres target_session_attrs=$HAPG_SESSION")

if [[ -n ${HAPG_SQL-} ]]; then
  # The SQL reads passwords with \getenv: as psql variables on a command line they would be in the process list.
  for file in /run/secrets/role_*_password; do
    [[ -e $file ]] || continue
    name=${file##*/}
    name=${name//[^a-zA-Z0-9_]/_}
    export "HAPG_${name^^}=$(<"$file")"
  done
  # The SQL starts each session by setting a safe search path. The script of postgis_tiger_geocoder resets it, and then needs public.
  PGOPTIONS="$PGOPTIONS -c search_path=public" psql --no-psqlrc --quiet --dbname="host=$host $server dbname=postgres" <<<"$HAPG_SQL" >&2
fi

ask() { # DATABASE: SQL on standard input
  psql --no-psqlrc --quiet --no-align --tuples-only --set=ON_ERROR_STOP=1 \
    --set=roles="$HAPG_ROLES" --set=databases="$HAPG_DATABASES" --dbname="host=$host $server dbname=$1"
}

ask postgres <<'SQL'
SELECT json_build_array('role', rolname, what, detail, value)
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
WHERE rolname = ANY (string_to_array(:'roles', ' '));

SELECT json_build_array('database', datname, what, detail, value)
FROM pg_database d, LATERAL (
  VALUES
    ('', '', ''),
    ('owner', '', pg_get_userbyid(datdba)),
    ('encoding', '', pg_encoding_to_char(encoding)),
    -- ICU's has had two names.
    ('locale', '', CASE datlocprovider
      WHEN 'c' THEN 'libc ' || datcollate
      WHEN 'i' THEN 'icu ' || coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale')
      ELSE 'builtin ' || (to_jsonb(d) ->> 'datlocale') END),
    -- What every role has of a new database until it is revoked.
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
WHERE datname = ANY (string_to_array(:'databases', ' '));
SQL

# What every cluster has, and the names of all else.
ask postgres <<'SQL'
SELECT json_build_array(kind, name, what, detail, value)
FROM (
  SELECT 'database' AS kind, datname::text AS name, 'open to every role' AS what, '' AS detail, CASE
    WHEN EXISTS (SELECT FROM aclexplode(coalesce(datacl, acldefault('d', datdba))) WHERE grantee = 0) THEN 'yes' ELSE 'no' END AS value
  FROM pg_database WHERE datname = 'template1'
  UNION
  SELECT 'role', (regexp_match(prosrc, $$rolname <> '([^']+)'$$))[1], 'login through the pool', '', 'refused'
  FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace
  WHERE nspname = 'pgbouncer' AND proname = 'user_lookup' AND prosrc ~ $$rolname <> '[^']+'$$
  UNION
  SELECT 'role', pg_get_userbyid(member)::text, 'memberOf', rolname::text, rolname::text
  FROM pg_auth_members JOIN pg_roles g ON g.oid = roleid
  WHERE rolname = 'pg_use_reserved_connections' AND pg_has_role(member, roleid, 'USAGE')
    AND pg_get_userbyid(member) <> ALL (string_to_array(:'roles', ' '))
  UNION
  SELECT 'role', rolname::text, 'other', '', '' FROM pg_roles WHERE rolname !~ '^pg_' AND rolname <> ALL (string_to_array(:'roles', ' '))
  UNION
  SELECT 'database', datname::text, 'other', '', '' FROM pg_database
  WHERE datname NOT IN ('postgres', 'template0', 'template1') AND datname <> ALL (string_to_array(:'databases', ' '))
) AS said;
SQL

there=$(ask postgres <<<"SELECT datname FROM pg_database WHERE datname = ANY (string_to_array(:'databases', ' '))")
for database in $there; do
  ask "$database" <<'SQL'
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
SELECT json_build_array('database', current_database(), what, detail, value)
FROM (
  SELECT 'extension ' || extname || part, '', value
  FROM pg_extension JOIN pg_namespace n ON n.oid = extnamespace,
    LATERAL (VALUES ('', ''), (' version', extversion), (' schema', nspname::text)) AS parts (part, value)
  UNION
  SELECT 'table hapostgres.outcome', '', '' WHERE to_regclass('hapostgres.outcome') IS NOT NULL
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
SQL
  # SQL files that ran. The database's owner can put anything under this name: COPY reads a table and runs no code of a view.
  ask "$database" <<'SQL' | sed --quiet --regexp-extended "s|^([a-zA-Z0-9_./-]+)\t([0-9a-f]{64})\$|[\"database\", \"$database\", \"file \1\", \"\", \"\2\"]|p"
SELECT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('hapostgres.sql_file') AND relkind = 'r') AS there \gset
\if :there
COPY hapostgres.sql_file (file, sha256) TO STDOUT;
\endif
SQL
done
