#!/usr/bin/env bash
# Says which extensions and locales of the C library each database uses, whoever made it: one line for each, [database, kind, name].
set -euo pipefail
server="port=$HAPG_PORT user=$HAPG_SUPERUSER sslmode=verify-full"
host=$(psql --no-psqlrc --command='\echo :HOST' "host=$HAPG_HOSTS $server dbname=postgres target_session_attrs=$HAPG_SESSION")

# By the environment, where no name of a database is taken for a connection string.
ask() { # DATABASE ARGUMENT...
  PGDATABASE=$1 psql --no-psqlrc --quiet --no-align --tuples-only --set=ON_ERROR_STOP=1 --dbname="host=$host $server" "${@:2}"
}

ask postgres --command="SELECT DISTINCT json_build_array(datname, 'locale', name)::text
  FROM pg_database, unnest(ARRAY[datcollate, datctype]) name"

# One that was left in the middle of its DROP DATABASE has the limit -2, and lets nobody in.
ask postgres --record-separator-zero --command='SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2' |
  while IFS= read -r -d '' database; do
    ask "$database" <<'SQL'
SELECT json_build_array(current_database(), 'extension', extname) FROM pg_extension;
SELECT DISTINCT json_build_array(current_database(), 'locale', collcollate)::text
FROM pg_collation c JOIN pg_depend ON (refclassid, refobjid) = (c.tableoid, c.oid) WHERE collprovider = 'c';
SQL
  done
