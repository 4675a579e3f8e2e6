#!/usr/bin/env bash
# Does PgBouncer answer clients? Never: is there a database behind it? (A pooler that waits for a failover must not be ended.)
#
# Asks for GSS encryption as a client does (GSSENCRequest, 80877104) and is refused, which shows that the event loop runs.
# Asking for TLS would do as well, but then leaving is logged as a failed handshake, at every check.
set -euo pipefail

exec 3<>/dev/tcp/127.0.0.1/6432
printf '\0\0\0\x08\x04\xd2\x16\x30' >&3
read -r -N 1 -t $((3 * ${HAPG_TIME_SCALE-1})) answer <&3
[[ $answer == N ]]

# These are the threads of hapg_agent.pooler. Each updates a file in every pass of its loop.
for program in follow-leader ${HAPG_MAX_SERVER_CONNECTIONS:+share-connections}; do
  updated=$(stat --format=%Y "/run/pgbouncer/$program.alive" 2>/dev/null) || updated=0
  if ((EPOCHSECONDS - updated > 30 * ${HAPG_TIME_SCALE-1})); then
    echo "healthcheck: $program is not running; see the container's log" >&2
    exit 1
  fi
done

record-usage pgbouncer 2>/dev/null || true

# shellcheck source=/dev/null
source /usr/local/bin/own-name
require_own_name
