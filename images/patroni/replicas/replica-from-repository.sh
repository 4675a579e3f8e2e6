#!/usr/bin/env bash
# Makes the data of a replica from the newest backup that is not known to be bad, and the WAL that was archived since. Patroni runs it, and
# copies another member's data if it fails. A backup takes nothing of the leader's time, and of data that is there already (reinit) only
# what differs is sent.
#
# Nothing is left for PostgreSQL to fetch: a restore_command would be asked at every promotion, however long the repository takes.
set -euo pipefail

# In percent of the backup's size: the limit of Patroni's own script for WAL-E, patroni_wale_restore. One process replays
# WAL, and where there is much of it a copy is expected to be ready earlier.
readonly most_wal=30

fail() {
  echo "replica-from-repository: $*" >&2
  exit 1
}

for argument in "$@"; do
  case $argument in
    --datadir=*) data=${argument#*=} ;;
    --connstring=*) source=${argument#*=} ;;
  esac
done

# pgBackRest 2.55.1 reads all repositories but the first as if they were not encrypted.
sed '/^repo[0-9]*-/{/^repo1-/!d}' "${PGBACKREST_CONFIG:-/etc/pgbackrest/pgbackrest.conf}" >/tmp/replica.conf
export PGBACKREST_CONFIG=/tmp/replica.conf PGBACKREST_ARCHIVE_ASYNC=n PGBACKREST_PG1_PATH=$data
# Seconds, to connect. A repository that is not there must not hold up the copy that is made in its place.
export PGBACKREST_IO_TIMEOUT=3

IFS='|' read -r system timeline position _ < <(psql "$source replication=true" -XAt --command=IDENTIFY_SYSTEM) ||
  fail "could not query $source"

newest_backup() {
  # Seconds. pgBackRest waits for minutes where a repository is connected and says nothing.
  timeout 15 python3 /usr/local/bin/recovery-path 2>/tmp/error ||
    fail "could not select a backup: $(tail -n 1 /tmp/error)"
}
path=$(newest_backup)
read -r _ label archived_timeline <<<"$path"
((archived_timeline == timeline)) || fail "the archive is on timeline $archived_timeline, but the cluster is on timeline $timeline"

pgbackrest --output=json --set="$label" info | python3 -c '
import json, sys
system, position, most = sys.argv[1:]
stanza = json.load(sys.stdin)[0]
backup = stanza["backup"][0]
if str(next(db["system-id"] for db in stanza["db"] if db["id"] == backup["database"]["id"])) != system:
    sys.exit("the repository contains backups of another cluster")
def at(lsn):
    high, low = lsn.split("/")
    return (int(high, 16) << 32) + int(low, 16)
wal, size = at(position) - at(backup["lsn"]["start"]), backup["info"]["size"]
if wal * 100 > size * int(most):
    sys.exit(f"skipping the {size >> 20} MB backup: copying a member is faster than replaying {wal >> 20} MB of WAL")
' "$system" "$position" "$most_wal" 2>/tmp/error || fail "$(tail -n 1 /tmp/error)"

mkdir --parents "$data"
chmod 0700 "$data"
pgbackrest --delta --type=none --set="$label" --log-level-console=warn restore >&2 || fail "could not restore backup $label"

# Members archive what they get, and this they need not.
came_from_archive() { # FILE
  : >"$data/pg_wal/archive_status/$1.done"
}

# What was archived during the restore belongs to it. What comes after is still there: the leader keeps WAL that is not archived, and,
# since this member is known, whatever it lacks.
path=$(newest_backup)
read -r newest _ <<<"$path"
timelines=("$(printf %08X "$timeline")")
if ((timeline > 1)); then
  history=$data/pg_wal/${timelines[0]}.history
  pgbackrest archive-get "${history##*/}" "$history" || fail "could not read ${history##*/} from the archive"
  came_from_archive "${history##*/}"
  mapfile -t -O 1 timelines < <(awk '$1 ~ /^[0-9]+$/ { printf "%08X\n", $1 }' "$history" | tac)
fi

number() { # FILE
  echo $((16#${1:8:8} * 256 + 16#${1:16:8}))
}

# Of the newest timeline that has it, as PostgreSQL reads them.
fetch() { # NUMBER
  local timeline file status
  for timeline in "${timelines[@]}"; do
    file=$timeline$(printf %08X%08X $(($1 / 256)) $(($1 % 256)))
    status=0
    pgbackrest archive-get "$file" "$data/pg_wal/$file" || status=$?
    case $status in
      0)
        came_from_archive "$file"
        return
        ;;
      1) ;; # Not there.
      *) fail "could not read WAL $file" ;;
    esac
  done
  fail "WAL is missing from the archive: ${file:8}"
}

first=$(sed -n 's/^START WAL LOCATION: .*(file \(.*\))$/\1/p' "$data/backup_label")
for ((file = $(number "$first"); file <= $(number "$newest"); file++)); do
  fetch "$file"
done
echo "replica-from-repository: restored $label, with WAL up to $newest" >&2
