#!/usr/bin/env bash
# Patroni's pg_isready (postgresql.bin_name). Reports a standby as starting until it has replayed the WAL that it already has.
#
# A restarted standby accepts connections as soon as it is consistent. Until it reaches the end of its WAL, it reports a position that
# can precede commits that it has confirmed. An election must not rely on that position; see 06-timelines.patch.
set -euo pipefail

declare -A option
while getopts h:p:d:U: name; do option[$name]=$OPTARG; done

# A primary is not queried, because Patroni would demote it after a timeout. It needs no additional process either, because a failed fork
# would delay the renewal of its lock. The second line of the socket's lock file is the data directory.
if { read -r _ && read -r data; } 2>/dev/null <"${option[h]-}/.s.PGSQL.${option[p]}.lock" && [[ ! -e $data/standby.signal ]]; then
  exec pg_isready "$@"
fi

# Patroni treats a status above 2 as a running server. If this script fails, the state of the replay is unknown.
trap '(($? <= 3)) || exit 1' EXIT

pg_isready "$@"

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
answer=$(LC_ALL=C timeout 3 psql "$@" -XAtw -c "$query" 2>&1) || status=$?
if ((status == 0)); then
  # A warning can precede the result.
  [[ ${answer##*$'\n'} == f ]]
  exit
fi
echo "replay-isready: could not check the replay (status $status): $answer" >&2

# If the login is rejected, Patroni's own login is rejected too. Patroni then reports no position, and must proceed to log that error.
# In every language, only the message of a rejected login names the user or the database.
rejected="failed: .*(no password supplied|\\b(${option[U]}|${option[d]})\\b)"
[[ $status == 2 && $answer =~ $rejected ]]
