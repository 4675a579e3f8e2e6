#!/usr/bin/env bash
# Takes a backup beside the repository, with what its service has. Retention is the service's own work.
set -euo pipefail

if [[ -r /usr/local/bin/archive-owner ]]; then
  fault=$(python3 /usr/local/bin/archive-owner check)
  [[ ! $fault ]] || { echo "$fault" >&2 && exit 1; }
fi
export PGBACKREST_LOG_LEVEL_CONSOLE=warn
# An older image does not look whether there is room.
if [[ -r /usr/lib/python3/dist-packages/hapostgres_retention.py ]]; then
  exec python3 /usr/local/bin/backup-schedule --backup "$HAPG_TYPE"
fi
exec pgbackrest --type="$HAPG_TYPE" --no-expire-auto backup
