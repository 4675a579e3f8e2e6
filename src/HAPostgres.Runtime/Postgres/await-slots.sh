#!/usr/bin/env bash
# Waits up to HAPG_LIMIT seconds until every server in HAPG_HOSTS has the logical slots in HAPG_SLOTS (NAME:DATABASE ...).
# A slot is not expected if its database does not exist. After the limit, prints the missing slots and read errors to standard error.
set -uo pipefail

missing_on() { # HOST
  psql -X -q -A -t -v ON_ERROR_STOP=1 -v slots="$HAPG_SLOTS" \
    "host=$1 port=$HAPG_PORT dbname=postgres user=$HAPG_SUPERUSER sslmode=${HAPG_SSLMODE:-verify-full}" <<'SQL'
SELECT 'missing ' || string_agg(name, ', ')
FROM string_to_table(:'slots', ' ') AS slot, split_part(slot, ':', 1) AS name
WHERE split_part(slot, ':', 2) IN (SELECT datname FROM pg_database) AND name NOT IN (SELECT slot_name FROM pg_replication_slots);
SQL
}

end=$((SECONDS + HAPG_LIMIT))
while true; do
  problems=()
  for host in $HAPG_HOSTS; do
    problem=$(missing_on "$host" 2>&1) || : "${problem:=could not be read}"
    [[ -z $problem ]] || problems+=("$host: $problem")
  done
  ((${#problems[@]})) || exit 0
  ((SECONDS < end)) || break
  sleep 1
done
printf '%s\n' "${problems[@]}" >&2
exit 1
