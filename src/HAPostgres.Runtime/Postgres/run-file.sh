#!/usr/bin/env bash
# Runs an SQL file in HAPG_DATABASE as its owner, and notes in the same transaction that it ran: all of it is there, or nothing.
# HAPG_BEGIN starts the transaction. HAPG_OVERLOAD_CHECK is the SQL that protects a file if the owner is the superuser.
# Ends with 4 where it has nothing to log in with, and otherwise as psql does.
set -euo pipefail
server="port=$HAPG_PORT sslmode=verify-full"
host=$(psql --no-psqlrc --command='\echo :HOST' "host=$HAPG_HOSTS $server user=$HAPG_SUPERUSER dbname=postgres target_session_attrs=read-write")
ask() { # ROLE: SQL on standard input
  psql --no-psqlrc --quiet --output=/dev/null --set=ON_ERROR_STOP=1 --set=owner="$HAPG_OWNER" --set=file="$HAPG_FILE" --set=sum="$HAPG_SUM" \
    --dbname="host=$host $server user=$1 dbname=$HAPG_DATABASE"
}

ask "$HAPG_SUPERUSER" <<'SQL'
-- A former owner of the database must not control the table that the present owner writes to: it could attach a trigger.
ALTER SCHEMA hapostgres OWNER TO :"owner";
CREATE TABLE IF NOT EXISTS hapostgres.sql_file (file text PRIMARY KEY, sha256 text NOT NULL, at timestamptz NOT NULL DEFAULT now());
DO $$
BEGIN
  IF NOT EXISTS (
    SELECT FROM pg_class JOIN pg_roles r ON r.oid = relowner JOIN pg_namespace n ON n.oid = relnamespace
    WHERE nspname = 'hapostgres' AND relname = 'sql_file' AND relkind = 'r' AND (rolsuper OR relowner = nspowner)
  ) THEN
    RAISE 'hapostgres.sql_file must be a table owned by the superuser or the database owner. Review it, then drop it or change its owner';
  END IF;
END $$;
GRANT SELECT ON hapostgres.sql_file TO PUBLIC;
GRANT INSERT ON hapostgres.sql_file TO :"owner";
SQL

# The file may call any role's code. A login of its own, unlike SET ROLE, leaves that code no way back to the superuser.
# In both cases the file gets the search path of the owner's sessions.
if [[ $HAPG_OWNER == "$HAPG_SUPERUSER" ]]; then
  export HAPG_AS_SUPERUSER=on PGOPTIONS=${PGOPTIONS/-c search_path=pg_catalog,pg_temp/}
else
  export HAPG_AS_SUPERUSER=off PGOPTIONS="-c lock_timeout=$HAPG_LOCK_TIMEOUT"
  if grep --quiet '^SCRAM-SHA-256\$' "/run/secrets/role_${HAPG_OWNER}_password"; then
    echo "cannot log in as $HAPG_OWNER, because its secret is a SCRAM verifier instead of a password" >&2
    exit 4
  fi
  printf '*:*:*:%s:%s\n' "$HAPG_OWNER" "$(sed 's/[\\:]/\\&/g' "/run/secrets/role_${HAPG_OWNER}_password")" >"$PGPASSFILE"
fi
ask "$HAPG_OWNER" <<'SQL'
\encoding UTF8
SET statement_timeout = 0;
SET default_transaction_read_only = off;
-- What follows a ROLLBACK in the file is no transaction of its own for each statement, and the end is not reached.
\set AUTOCOMMIT off
\getenv begin HAPG_BEGIN
:begin
\set path /etc/hapostgres/ :file
\getenv as_superuser HAPG_AS_SUPERUSER
\if :as_superuser
  SELECT pg_catalog.current_schemas(false) AS schemas, pg_catalog.current_setting('search_path') AS search_path \gset
  \set script `LC_ALL=C tr -c '[:print:]' ' ' <:'path'`
  SET LOCAL search_path = pg_catalog, pg_temp;
  SET LOCAL overload_check.subject = :'file';
  SET LOCAL overload_check.schemas = :'schemas';
  SET LOCAL overload_check.extensions = '{}';
  SET LOCAL overload_check.script = :'script';
  \getenv check HAPG_OVERLOAD_CHECK
  :check
  SELECT set_config('search_path', :'search_path', true);
\endif
-- A COMMIT in the file fails by this reference, which only the end fulfils.
CREATE TEMPORARY TABLE hapg_end (reached boolean PRIMARY KEY) ON COMMIT DROP;
CREATE TEMPORARY TABLE hapg_file (
  reached boolean CONSTRAINT "the file runs in one transaction and must not commit it" REFERENCES pg_temp.hapg_end
    DEFERRABLE INITIALLY DEFERRED
) ON COMMIT DROP;
INSERT INTO pg_temp.hapg_file VALUES (true);
\i :path
INSERT INTO pg_temp.hapg_end VALUES (true);
INSERT INTO hapostgres.sql_file (file, sha256) VALUES (:'file', :'sum');
COMMIT;
SQL
