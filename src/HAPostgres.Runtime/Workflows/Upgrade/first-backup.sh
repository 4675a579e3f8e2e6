#!/usr/bin/env bash
# Takes a full backup if one is due. The repository's schedule may already be taking it.
set -euo pipefail

readonly locked=50
export PGBACKREST_LOG_LEVEL_CONSOLE=off PGBACKREST_LOG_LEVEL_STDERR=error
while :; do
  facts=$(python3 /usr/local/bin/backup-schedule --facts)
  [[ $facts == *'"due": "full"'* ]] || exit 0
  status=0
  python3 /usr/local/bin/backup-schedule --backup full || status=$?
  ((status == locked)) || exit "$status"
  sleep 5
done
