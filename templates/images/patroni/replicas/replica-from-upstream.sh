#!/usr/bin/env bash
# Makes the data of a standby cluster's first member from the newest backup of the cluster that it follows. Patroni runs it; WAL comes
# by its restore_command.
set -euo pipefail

for argument in "$@"; do
  case $argument in
    --datadir=*) data=${argument#*=} ;;
    --stanza=*) stanza=${argument#*=} ;;
  esac
done
export PGBACKREST_CONFIG=/etc/pgbackrest/upstream.conf PGBACKREST_STANZA=$stanza PGBACKREST_PG1_PATH=$data

path=$(python3 /usr/local/bin/recovery-path)
read -r _ label _ <<<"$path"
mkdir --parents "$data"
chmod 0700 "$data"
pgbackrest --delta --type=none --set="$label" restore >&2
echo "replica-from-upstream: restored $label of $stanza" >&2
