#!/usr/bin/env bash
# Verifies the repository next to which it runs; see hapostgres_verification, which calls this script again for the trial restore.
#
# backup-verify --trial DIRECTORY RESERVED_BYTES restores the newest usable backup and recovers it without a network, first to a random
# time, then with all archived WAL. It compares the copy at that time with the cluster's heartbeats, and checks every table, every B-tree
# index and every page checksum. It prints KEY=VALUE lines. The outcome is one of:
#   passed
#   unknown                 it could not run, which says nothing about the backup
#   bad-restore, bad-data   the backup is bad
#   lost-wal, failed        recovery from the backup is not complete, but the backup is not known to be the cause
set -euo pipefail

# shellcheck source=/dev/null
source /usr/local/bin/repository-secrets
[[ ${1-} == --trial ]] || exec /usr/bin/python3 -P -m hapostgres_verification

readonly copy=$2 reserve=$3
# shellcheck source=/dev/null
source /usr/local/bin/isolated-postgres
trap 'isolated_end QUIT || true' EXIT

report() { # KEY VALUE
  printf '%s=%s\n' "$1" "${2//$'\n'/ }"
}

finish() { # OUTCOME MESSAGE...
  local outcome=$1
  shift
  # The host has failed, not the backup.
  if [[ -n $isolated_given_up ]] ||
    grep -qsE 'No space left on device|out of (shared )?memory|Cannot allocate memory|terminated by signal 9' "$copy/run/log"; then
    outcome=unknown
  fi
  report outcome "$outcome"
  report message "$*"
  exit 1
}

end_of() { # FILE
  tail -n 5 "$1" | tr -s '\n ' ' '
}

restore() { # OPTION...
  local status=0 outcome=unknown
  pgbackrest --set="$set" --target-timeline="$timeline" --tablespace-map-all="$copy/tablespaces" "$@" restore >"$copy/error" 2>&1 ||
    status=$?
  if ((status != 0)); then
    # ChecksumError, FormatError and CryptoError. A failed TLS connection is a CryptoError, too.
    [[ $status != @(26|29|95) ]] || grep -qE 'certificate|TLS' "$copy/error" || outcome=bad-restore
    finish "$outcome" "pgBackRest could not restore the backup: $(end_of "$copy/error")"
  fi
  isolate "$copy/data" "$copy/run"
}

stop() {
  isolated_end INT || finish unknown "PostgreSQL did not stop after recovery: $(end_of "$copy/run/log")"
}

not_recovered() {
  local log=$copy/run/log outcome=unknown
  ! grep -q 'Create this directory for the tablespace' "$log" ||
    finish unknown "skipped: a tablespace created after the newest backup cannot be restored here. The next backup will include it"
  # If the archive cannot be read, or WAL of the backup is missing, the checksum verification finds out whether the repository is at fault.
  if grep -q 'CONTEXT:  WAL redo at' "$log" && ! grep -q 'could not restore file' "$log"; then
    outcome=bad-restore
    ! grep -q 'consistent recovery state reached' "$log" || outcome=failed
  elif grep -qE 'PANIC:|FATAL: .*(timeline|checkpoint|backup_label|control file)' "$log"; then
    outcome=failed
  fi
  finish "$outcome" "PostgreSQL did not recover: $(isolated_error)"
}

# Installs amcheck where only a superuser can define an overload of its functions, and checks the B-tree indexes. Comparing an index with
# its table evaluates the index's expressions and predicate, which are a user's code, so only the structure of such an index is checked.
check_indexes() { # DATABASE
  PGDATABASE=$1 psql --username="$HAPG_SUPERUSER" --no-psqlrc --quiet --output=/dev/null --set=ON_ERROR_STOP=1 \
    --set=VERBOSITY=verbose <<'SQL'
SELECT format('ALTER EVENT TRIGGER %I DISABLE', evtname) FROM pg_event_trigger \gexec
SET client_min_messages = warning;
DROP EXTENSION IF EXISTS amcheck CASCADE;
CREATE EXTENSION amcheck SCHEMA pg_catalog;
SELECT format('SELECT bt_index_check(%s::regclass, %L::boolean)', indexrelid, indexprs IS NULL AND indpred IS NULL)
FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am am ON am.oid = relam
WHERE amname = 'btree' AND relkind = 'i' AND relpersistence <> 't' AND indisvalid AND indisready AND indislive \gexec
SQL
}

check_relations() {
  local database outcome=unknown
  # Settings of databases and roles could make a check fail, and their owners choose them.
  psql --username="$HAPG_SUPERUSER" --dbname=postgres --no-psqlrc --quiet --tuples-only --no-align --record-separator-zero \
    --set=ON_ERROR_STOP=1 --command='DELETE FROM pg_db_role_setting' \
    --command='SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2' >"$copy/databases" 2>"$copy/error" ||
    finish unknown "the databases could not be listed: $(end_of "$copy/error")"
  while IFS= read -r -d '' database; do
    check_indexes "$database" 2>"$copy/error" && continue
    # SQLSTATEs data_corrupted and index_corrupted.
    ! grep -qE 'ERROR:  (XX00[12]:|58P01: could not open file)' "$copy/error" || outcome=bad-data
    finish "$outcome" "amcheck, database $database: $(grep -v '^LOCATION:' "$copy/error" | end_of -)"
  done <"$copy/databases"
  pg_amcheck --username="$HAPG_SUPERUSER" --all --no-dependent-indexes >"$copy/amcheck" 2>&1 && return
  ! grep -qE '^heap table .*, block [0-9]+|ERROR:  (invalid page|could not (open file|read block))' "$copy/amcheck" || outcome=bad-data
  finish "$outcome" "pg_amcheck: $(end_of "$copy/amcheck")"
}

# The last heartbeat, in $number and $chain.
read_heartbeat() {
  local row
  row=$(heartbeat read 2>"$copy/error") || grep -q 'does not exist' "$copy/error" ||
    finish failed "the heartbeats could not be read: $(end_of "$copy/error")"
  IFS='|' read -r number chain <<<"${row:--1|}"
}

# The members' servers are not asked: what is here has to be enough.
sed '/^pg[0-9]*-/d' "${PGBACKREST_CONFIG:-/etc/pgbackrest/pgbackrest.conf}" >"$copy/pgbackrest.conf"
printf 'pg1-path=%s\n' "$copy/data" >>"$copy/pgbackrest.conf"
export PGBACKREST_CONFIG=$copy/pgbackrest.conf PGBACKREST_LOCK_PATH=$copy/lock PGBACKREST_LOG_LEVEL_CONSOLE=warn

path=$(python3 /usr/local/bin/recovery-path random 2>"$copy/error") ||
  finish unknown "the archive could not be read: $(end_of "$copy/error")"
read -r newest set timeline bytes target <<<"$path"
report backup "$set"

read -r free block < <(stat --file-system --format='%a %S' "$copy")
((free * block - bytes >= reserve)) ||
  finish unknown "skipped: not enough disk space. The trial restore needs $((bytes >> 20)) MB, and $((free * block >> 20)) MB" \
    "are free, of which $((reserve >> 20)) MB are reserved for WAL"

restore
if [[ -n $target ]]; then
  if isolated_recover on -c recovery_target_timeline="$timeline" -c recovery_target_time="$target"; then
    read_heartbeat
    promoted=$(isolated_ask 'SELECT NOT pg_is_in_recovery()')
    stop
    # Where it could not be read before the end of a transaction, PostgreSQL did not pause, and began a timeline.
    [[ $promoted == f ]] || restore --delta
  else
    # The end of the archive came first, or what PostgreSQL takes for it, a missing file: the recovery to the end finds which it was.
    grep -qE 'recovery ended before configured|before consistent recovery point' "$copy/run/log" || not_recovered
    target=
  fi
fi

isolated_recover off -c recovery_target_timeline="$timeline" || not_recovered
report recoveredAt "$(date +%s)"
report target "$target"
ended=$(isolated_ask "SELECT pg_walfile_name(pg_last_wal_replay_lsn() - 1::numeric)")
[[ ! ${ended:8} < ${newest:8} ]] ||
  finish lost-wal "recovery stopped at WAL $ended, but the archive continues to $newest: a WAL file is missing or corrupt"
recovered=$(isolated_ask "SELECT coalesce(to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS'), '')")

[[ -n $target ]] || read_heartbeat
compared=$(heartbeat compare "${target:-infinity}" "$number" "$chain" 2>"$copy/error") ||
  grep -q 'does not exist' "$copy/error" ||
  finish failed "the heartbeats could not be compared: $(end_of "$copy/error")"
IFS='|' read -r heartbeats fault <<<"${compared:-0|}"
report heartbeats "$heartbeats"
case $fault in
  '') ;;
  'the leader wrote no heartbeat'*) finish failed "heartbeat check at ${target:-the end of the archive}: $fault" ;;
  *) finish bad-data "heartbeat check at ${target:-the end of the archive}: $fault" ;;
esac

check_relations
stop
if ! pg_checksums --check --pgdata="$copy/data" >"$copy/checksums" 2>&1; then
  grep -qE 'checksum verification failed|: read [0-9]+ of [0-9]+' "$copy/checksums" && outcome=bad-data || outcome=unknown
  finish "$outcome" "pg_checksums: $(end_of "$copy/checksums")"
fi
report recovered "$recovered"
report outcome passed
