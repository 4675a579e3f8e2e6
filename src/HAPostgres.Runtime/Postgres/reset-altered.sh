#!/usr/bin/env bash
# Takes back what ALTER SYSTEM set of HAPG_NAMES on the server of HAPG_HOST.

for name in $HAPG_NAMES; do
  statements+=(-c "ALTER SYSTEM RESET \"${name//./\".\"}\"")
done
psql -X -q -v ON_ERROR_STOP=1 "${statements[@]}" -c "SELECT pg_reload_conf()" "host=$HAPG_HOST port=$HAPG_PORT dbname=postgres user=$HAPG_SUPERUSER sslmode=verify-full"
