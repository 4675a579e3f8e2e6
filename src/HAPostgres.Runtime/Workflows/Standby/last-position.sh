#!/usr/bin/env bash
# Where the WAL of a stopped member ends, in bytes since the begin of all WAL: its last record is the checkpoint of the shutdown.
set -euo pipefail

# A container of the member may still be about to end.
# shellcheck source=/dev/null
source /usr/local/bin/hold-directory
hold_directory /var/lib/postgresql /var/lib/postgresql/.hapostgres.lock

control=$(pg_controldata /var/lib/postgresql/data)
[[ $control == *"Database cluster state:               shut down"$'\n'* ]] || {
  echo "PostgreSQL did not shut down cleanly: $(grep '^Database cluster state' <<<"$control")" >&2
  exit 1
}
position=$(sed -n 's/^Latest checkpoint location: *//p' <<<"$control")
echo "$(((16#${position%/*} << 32) + 16#${position#*/}))"
