#!/usr/bin/env bash
# Runs an SQL file in HAPG_DATABASE as its owner, and notes in the same transaction that it ran: all of it is there, or nothing.
# Ends with 4 where it has nothing to log in with, and otherwise as psql does.
set -euo pipefail
server="port=$HAPG_PORT sslmode=verify-full"
host=$(psql --no-psqlrc --command='\echo :HOST' "host=$HAPG_HOSTS $server user=$HAPG_SUPERUSER dbname=postgres target_session_attrs=read-write")
ask() { # ROLE: SQL on standard input
  psql --no-psqlrc --quiet --output=/dev/null --set=ON_ERROR_STOP=1 --set=owner="$HAPG_OWNER" --set=file="$HAPG_FILE" --set=sum="$HAPG_SUM" \
    --dbname="host=$host $server user=$1 dbname=$HAPG_DATABASE"
}

ask "$HAPG_SUPERUSER" <<'SQL'
SET client_min_messages = warning;
CREATE TABLE IF NOT EXISTS hapostgres.sql_file (file text PRIMARY KEY, sha256 text NOT NULL, at timestamptz NOT NULL DEFAULT now());
GRANT SELECT ON hapostgres.sql_file TO PUBLIC;
GRANT INSERT ON hapostgres.sql_file TO :"owner";
SQL

# What the file calls may be anybody's code, and the owner's rights are all that it gets.
if [[ $HAPG_OWNER != "$HAPG_SUPERUSER" ]]; then
  if grep --quiet '^SCRAM-SHA-256\$' "/run/secrets/role_${HAPG_OWNER}_password"; then
    echo "it runs as $HAPG_OWNER, whose secret is a SCRAM verifier, and a login needs the password" >&2
    exit 4
  fi
  printf '*:*:*:%s:%s\n' "$HAPG_OWNER" "$(sed 's/[\\:]/\\&/g' "/run/secrets/role_${HAPG_OWNER}_password")" >/tmp/pgpass
fi
ask "$HAPG_OWNER" <<'SQL'
\encoding UTF8
SET statement_timeout = 0;
SET default_transaction_read_only = off;
-- What follows a ROLLBACK in the file is no transaction of its own for each statement, and the end is not reached.
\set AUTOCOMMIT off
-- A COMMIT in the file fails by this reference, which only the end fulfils.
CREATE TEMPORARY TABLE hapg_end (reached boolean PRIMARY KEY) ON COMMIT DROP;
CREATE TEMPORARY TABLE hapg_file (
  reached boolean CONSTRAINT "the file runs in one transaction, and may not end it" REFERENCES hapg_end DEFERRABLE INITIALLY DEFERRED
) ON COMMIT DROP;
INSERT INTO hapg_file VALUES (true);
\set path /etc/hapostgres/ :file
\i :path
INSERT INTO pg_temp.hapg_end VALUES (true);
INSERT INTO hapostgres.sql_file (file, sha256) VALUES (:'file', :'sum');
COMMIT;
SQL
