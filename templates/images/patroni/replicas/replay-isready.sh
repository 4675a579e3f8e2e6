#!/usr/bin/env bash
# Patroni's pg_isready (postgresql.bin_name). Reports a standby as starting until it has replayed the WAL that it already has.
#
# A restarted standby accepts connections as soon as it is consistent. Until it reaches the end of its WAL, it reports a position that
# can precede commits that it has confirmed. An election must not rely on that position; see hapostgres_timelines.py.
set -euo pipefail

pg_isready "$@"

# A primary has no startup process. It is not queried, because Patroni would demote it after a timeout.
grep --quiet --no-messages --text '^postgres: .*: startup' /proc/[0-9]*/cmdline || exit 0

# At the end of its WAL, a standby starts streaming or waits for more WAL. Patroni handles a paused recovery only on a running server.
# A member of a standby cluster can have a restore_command. Its replay has no end, and it confirms no commits.
query="
  SELECT pg_is_in_recovery() AND pg_last_wal_receive_lsn() IS NULL AND current_setting('restore_command') = '' AND NOT EXISTS (
    SELECT FROM pg_stat_activity
    WHERE backend_type = 'startup' AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryPause'))"

password=/run/secrets/superuser_password
[[ ! -r $password ]] || PGPASSWORD=$(<"$password")
export PGPASSWORD PGOPTIONS='-c search_path=pg_catalog -c statement_timeout=0'
status=0
replaying=$(timeout 3 psql "$@" -XAtw -c "$query") || status=$?

# Status 2 is a rejected login. Patroni uses the same login, so it reports no position, and it must proceed to log that error.
[[ $replaying == f || $status == 2 ]]
