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

mkdir --parents "$data"
chmod 0700 "$data"
excluded=()
while :; do
  # Fails if no backup is left.
  path=$(python3 /usr/local/bin/recovery-path standby "${excluded[@]}")
  read -r _ label _ <<<"$path"
  pgbackrest --delta --type=none --set="$label" restore >&2 && break
  status=$?
  # pgBackRest's errors for a wrong checksum, an invalid format, a truncated file, a missing file and failed decryption.
  [[ $status =~ ^(26|29|42|55|95)$ ]] || exit "$status"
  echo "replica-from-upstream: $label is corrupt; falling back to an older backup" >&2
  excluded+=("--exclude=$label")
  # --delta rejects a directory that is neither empty nor recognizable as a data directory.
  find "$data" -mindepth 1 -delete
done
echo "replica-from-upstream: restored $label of $stanza" >&2
