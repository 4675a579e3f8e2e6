#!/usr/bin/env bash
# Restores a backup beside a member's data, recovers it, and puts it in the data's place. The previous data stays as data.before-HAPG_ID;
# if anything fails, nothing has changed. If it is run again with the same HAPG_ID, it does not repeat a completed recovery.
#
# What to restore was decided by recovery-path: HAPG_SET is the backup, HAPG_REPOSITORY the number of the repository that has it,
# HAPG_TIMELINE the timeline to follow, HAPG_NEWEST the last file of its WAL, HAPG_LAST_TIMELINE the last number that a timeline has
# anywhere. HAPG_TYPE and HAPG_TARGET are pgBackRest's, and empty for the end of the archive. HAPG_PASSWORDS has a word role=file for each
# role that gets the cluster's present password, from /run/secrets.
#
# The exit status is 65 if the backup is corrupt, so that another backup may succeed.
set -euo pipefail

readonly home=/var/lib/postgresql new=/var/lib/postgresql/data.restoring

fail_status=1
fail() {
  echo "$*" >&2
  isolated_end QUIT || true
  delete_data "$new"
  tablespaces_back "$home/data" "$HAPG_ID"
  exit "$fail_status"
}

swap() {
  if [[ -e $new ]]; then
    [[ ! -e $home/data ]] || mv --no-target-directory "$home/data" "$home/data.before-$HAPG_ID"
    mv --no-target-directory "$new" "$home/data"
  fi
  sync "$home"
  recovered_by "$HAPG_ID"
}

# No container of the member may work on the data meanwhile: one of a host that was cut off may still run, and members that are started
# again after a restore whose end nobody saw wait for this one.
# shellcheck source=/dev/null
source /usr/local/bin/hold-directory
hold_directory "$home" "$home/.hapostgres.lock"
if recovered_by "$HAPG_ID" >/dev/null; then
  swap
  exit
fi
[[ ! -e $home/data/postmaster.pid ]] || {
  echo "PostgreSQL is running on $home/data or did not shut down cleanly: postmaster.pid exists" >&2
  exit 1
}

# One WAL file after the other, since a job has no room for more; and nothing outside of it is written to.
export PGBACKREST_ARCHIVE_ASYNC=n PGBACKREST_LOG_LEVEL_CONSOLE=warn PGBACKREST_LOCK_PATH=/tmp PGBACKREST_SPOOL_PATH=/tmp
export PGBACKREST_PG1_PATH=$new
# Of several repositories the one that was chosen: where pgBackRest 2.55.1 knows several, it reads all but the first as if not encrypted.
sed "/^repo[0-9]*-/{/^repo$HAPG_REPOSITORY-/!d}" /etc/pgbackrest/pgbackrest.conf >/tmp/pgbackrest.conf
export PGBACKREST_CONFIG=/tmp/pgbackrest.conf

# An interrupted attempt may have left both.
delete_data "$new"
tablespaces_back "$home/data" "$HAPG_ID"
mkdir --mode=0700 "$new"
tablespaces_aside "$home/data" "$HAPG_ID"
pgbackrest --set="$HAPG_SET" --target-timeline="$HAPG_TIMELINE" restore >/tmp/error 2>&1 || {
  # pgBackRest's errors for a wrong checksum, an invalid format, a truncated file, a missing file and failed decryption.
  case $? in 26 | 29 | 42 | 55 | 95) fail_status=65 ;; esac
  fail "pgBackRest could not restore the backup: $(tail -n 5 /tmp/error)"
}

rm -rf /tmp/isolated
mkdir /tmp/isolated
isolate "$new" /tmp/isolated
# PostgreSQL gives the timeline that it begins the next number without a history. WAL of the same name as some that an archive has already
# would never be taken there.
for ((timeline = 2; timeline <= HAPG_LAST_TIMELINE; timeline++)); do
  history=$new/pg_wal/$(printf %08X "$timeline").history
  [[ -e $history ]] || : >"$history"
done
target=(-c recovery_target_timeline="$HAPG_TIMELINE" -c recovery_target_action=promote)
case $HAPG_TYPE in
  '') ;;
  immediate) target+=(-c recovery_target=immediate) ;;
  *) target+=(-c "recovery_target_$HAPG_TYPE=$HAPG_TARGET") ;;
esac
# What it writes is archived by the member later.
isolated_recover off "${target[@]}" -c archive_mode=on -c archive_command='exit 255' || fail "PostgreSQL did not recover: $(isolated_error)"

# A target that is not reached is an error of PostgreSQL's own; the end of the archive is whatever it finds.
if [[ -z $HAPG_TYPE ]]; then
  ended=$(isolated_ask "SELECT pg_walfile_name(pg_last_wal_replay_lsn() - 1::numeric)")
  [[ ! ${ended:8} < ${HAPG_NEWEST:8} ]] ||
    fail "recovery ended in WAL $ended, but the archive continues to $HAPG_NEWEST: a later segment is missing or corrupt." \
      "The last recoverable transaction is at $(isolated_ask 'SELECT pg_last_xact_replay_timestamp()'). Specify an earlier --time"
fi
# The first commit of the timeline says when it began.
isolated_ask 'SELECT pg_current_xact_id()' >/dev/null
recovered=$(isolated_ask "SELECT coalesce(pg_last_xact_replay_timestamp()::text, '') || '|' || timeline_id FROM pg_control_checkpoint()")
for word in ${HAPG_PASSWORDS-}; do
  # By the environment, so that it is in no command line.
  HAPG_PASSWORD=$(<"/run/secrets/${word#*=}") psql --username="$HAPG_SUPERUSER" --dbname=postgres --no-psqlrc --quiet \
    --set=ON_ERROR_STOP=1 --set=role="${word%%=*}" >/tmp/error 2>&1 <<'SQL' || fail "cannot update ${word%%=*}: $(tail -n 1 /tmp/error)"
SET password_encryption = 'scram-sha-256';
\getenv password HAPG_PASSWORD
SELECT format('ALTER ROLE %I PASSWORD %L', rolname, :'password') FROM pg_catalog.pg_roles WHERE rolname = :'role' \gexec
SQL
done
isolated_end INT || fail "the recovered PostgreSQL did not stop: $(tail -n 3 /tmp/isolated/log)"
find "$new/pg_wal" -name '*.history' -empty -delete

# The member starts with what ALTER SYSTEM wrote, which this server may not take: a library that its image lacks, or more than the host has.
isolated_settings_back
if ! isolated_recover off -c archive_mode=on -c archive_command='exit 255' -c max_worker_processes=0; then
  echo "settings|$(isolated_error)"
  mv "$new/postgresql.auto.conf" "$new/postgresql.auto.conf.restored"
  : >"$new/postgresql.auto.conf"
fi
isolated_end INT || fail "the restored PostgreSQL did not stop: $(tail -n 3 /tmp/isolated/log)"

echo "$HAPG_ID recovered|$recovered" >"$home/.hapostgres.recovered"
sync "$home/.hapostgres.recovered" "$home"
swap
