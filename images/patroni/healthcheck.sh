#!/usr/bin/env bash
# Is this member's Patroni alive, or this repository's server? Never: is there a leader, or a quorum of etcd?
#
# Swarm gives a task a DNS name only once it is healthy, and ends it when it is not: neither may follow from another member's trouble.
set -euo pipefail

# Bash exits with status 254 if it cannot fork. That says nothing about the service.
trap '(($? != 254)) || exit 0' EXIT

if [[ -e /run/secrets/backup.crt ]]; then
  # Not by the name localhost, whose first address may be ::1: pgBackRest 2.45, which comes with PostgreSQL 15, tries no second one.
  pgbackrest --no-config --tls-server-port=8432 --io-timeout=$((3 * ${HAPG_TIME_SCALE-1})) server-ping 127.0.0.1
elif [[ ! -e /tmp/upgrading && ! -e /tmp/electing ]]; then
  # The certificate is not verified: a restart cannot repair an expired one.
  curl --silent --fail --output /dev/null --max-time $((3 * ${HAPG_TIME_SCALE-1})) --insecure https://localhost:8008/liveness
fi

# If the volume of the records hangs, the check must still finish.
read -r -t 1 _ < <(exec record-usage "$HOSTNAME" 2>/dev/null) || true

# shellcheck source=/dev/null
source /usr/local/bin/own-name
require_own_name
