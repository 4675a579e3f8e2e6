#!/usr/bin/env bash
# Whether a repository has the WAL of a file that pgBackRest does not take, because it has one of that name with other content.
#
# A file may end early: with its timeline, or with a switch to the next file, which every stop, every backup and archive_timeout make.
# Behind that end a member may have what the recycled file held before: a replica that loses its connection there goes on with the next
# file. Up to the end all have to be the same; otherwise the file belongs to another cluster, and stays.
set -euo pipefail

readonly segment=$1
readonly name=${segment##*/}
[[ $name =~ ^[0-9A-F]{24}$ ]] || exit 1

size=$(stat --format=%s "$segment")
start=$(((16#${name:8:8} << 32) + 16#${name:16:8} * size))
offset() { # LSN
  echo $(((16#${1%/*} << 32) + 16#${1#*/} - start))
}

# The end of the timeline, by the newest history of the member's own.
histories=(pg_wal/*.history)
belongs=
while read -r timeline end _; do
  [[ $timeline != "$((16#${name:0:8}))" ]] || belongs=$(offset "$end")
done < <(cat "${histories[-1]}" 2>/dev/null)
((${belongs:=$size} >= 0)) || belongs=0
if ((belongs >= size)); then
  # It complains where no record follows the last one.
  switch=$(pg_waldump --rmgr=XLOG "$segment" 2>/dev/null | sed -n 's/.* lsn: \([^,]*\),.* desc: SWITCH.*/\1/p') || true
  [[ $switch ]] || exit 1
  # The record is a header alone, of 24 bytes.
  belongs=$(($(offset "$switch") + 24))
fi

# pgBackRest leaves files of this name out of backups.
readonly copy=$PWD/pgsql_tmp.archived-${PGBACKREST_SPOOL_PATH##*/}
trap 'rm -f "$copy"' EXIT
pgbackrest --no-archive-async archive-get "$name" "$copy"
cmp --quiet --bytes="$belongs" "$segment" "$copy"
