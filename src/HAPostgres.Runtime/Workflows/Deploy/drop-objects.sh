#!/usr/bin/env bash
# Says which of HAPG_ROLES and HAPG_DATABASES the leader among HAPG_HOSTS has, one a line: "role|NAME|" or "database|NAME|SIZE". Where
# HAPG_DROP is 1 it drops them before that; none of them where one is in use.
set -euo pipefail
server="host=$HAPG_HOSTS port=$HAPG_PORT user=$HAPG_SUPERUSER dbname=postgres sslmode=verify-full target_session_attrs=read-write"

ask() { # SQL on standard input
  psql --no-psqlrc --quiet --no-align --tuples-only --set=ON_ERROR_STOP=1 \
    --set=roles="$HAPG_ROLES" --set=databases="$HAPG_DATABASES" --dbname="$server"
}

if [[ $HAPG_DROP == 1 ]]; then
  uses=$(
    ask <<'SQL'
WITH roles AS (
  SELECT oid, rolname FROM pg_roles WHERE rolname = ANY (string_to_array(:'roles', ' '))
), databases AS (
  SELECT oid, datname FROM pg_database WHERE datname = ANY (string_to_array(:'databases', ' '))
), sessions AS (
  SELECT datid, usesysid, coalesce(usename, backend_type) AS who FROM pg_stat_activity
  WHERE pid <> pg_backend_pid() AND backend_type <> 'autovacuum worker'
)
SELECT string_agg(use, '; ' ORDER BY use)
FROM (
  SELECT format('the database %s has %s sessions (%s)', datname, count(*), string_agg(DISTINCT who, ', ')) AS use
  FROM databases d JOIN sessions ON datid = d.oid GROUP BY datname
  UNION ALL
  SELECT format('the database %s has the replication slot %s', datname, slot_name) FROM databases d JOIN pg_replication_slots ON datoid = d.oid
  UNION ALL
  SELECT format('the role %s has %s sessions', rolname, count(*))
  FROM roles r JOIN sessions ON usesysid = r.oid WHERE datid IS NULL OR datid NOT IN (SELECT oid FROM databases) GROUP BY rolname
  UNION ALL
  -- What is in a database that goes is no hindrance.
  SELECT format('the role %s %s %s', rolname, CASE deptype WHEN 'o' THEN 'owns' ELSE 'has privileges on' END,
    CASE WHEN dbid <> 0 THEN format('%s objects in the database %s', count(*), datname) ELSE 'databases or other roles' END)
  FROM roles r JOIN pg_shdepend s ON refclassid = 'pg_authid'::regclass AND refobjid = r.oid LEFT JOIN pg_database d ON d.oid = dbid
  WHERE dbid NOT IN (SELECT oid FROM databases)
    AND NOT (classid = 'pg_database'::regclass AND objid IN (SELECT oid FROM databases))
  GROUP BY rolname, deptype, dbid, datname
) AS found;
SQL
  )
  if [[ -n $uses ]]; then
    echo "in use: $uses" >&2
    exit 1
  fi
  ask <<'SQL'
SELECT format('DROP DATABASE IF EXISTS %I', datname) FROM pg_database WHERE datname = ANY (string_to_array(:'databases', ' ')) \gexec
SELECT format('DROP ROLE IF EXISTS %s', string_agg(quote_ident(rolname), ', '))
FROM pg_roles WHERE rolname = ANY (string_to_array(:'roles', ' ')) HAVING count(*) > 0 \gexec
SQL
fi

ask <<'SQL'
SELECT 'role|' || rolname || '|' FROM pg_roles WHERE rolname = ANY (string_to_array(:'roles', ' ')) ORDER BY 1;
SELECT 'database|' || datname || '|' || pg_size_pretty(pg_database_size(oid))
FROM pg_database WHERE datname = ANY (string_to_array(:'databases', ' ')) ORDER BY 1;
SQL
