# shellcheck shell=bash
# Sourced by what recovers a backup: a restore (restore.sh, which the program sends together with this file, so that the member's image may
# be of an earlier release) and backup-verify. One PostgreSQL, alone: nobody but the script logs in, and it reads no configuration of the
# cluster, which may be of another machine, another release of PostgreSQL or another time. What recovery needs, the control file says.
# pgBackRest finds its configuration in the environment.

# Seconds without anything read, written or logged, after which a recovery is given up. An archive that does not answer is asked three
# times.
readonly isolated_patience=${HAPG_PATIENCE:-600}

isolated_server=
isolated_given_up=
# The highest value that the control file has had for each limit.
declare -gA isolated_limits=()

# In kB: PostgreSQL's default, or a quarter of what this container may have. A repository's service may have no more than that default.
isolated_buffers() {
  local limit
  limit=$(cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null | head -n 1)
  if [[ $limit =~ ^[0-9]+$ ]] && ((limit < 512 << 20)); then
    echo $((limit / 4096))
  else
    echo $((128 << 10))
  fi
}

# Prepares a directory that pgBackRest restored.
isolate() { # DATA_DIRECTORY DIRECTORY_FOR_ALL_ELSE
  local major
  isolated_data=$1 isolated_run=$2
  major=$(<"$isolated_data/PG_VERSION")
  # What ALTER SYSTEM wrote is read whatever the configuration file is.
  mv "$isolated_data/postgresql.auto.conf" "$isolated_run/auto.conf"
  : >"$isolated_data/postgresql.auto.conf"
  echo 'local all all trust' >"$isolated_run/hba"
  : >"$isolated_run/ident"
  # Also where the restored settings are tried.
  isolated_alone=(-c listen_addresses= -c port=5432 -c unix_socket_directories="$isolated_run" -c hba_file="$isolated_run/hba"
    -c ident_file="$isolated_run/ident" -c logging_collector=off -c log_destination=stderr -c autovacuum=off
    -c max_logical_replication_workers=0 -c synchronous_standby_names=)
  cat >"$isolated_run/postgresql.conf" <<CONF
huge_pages = off
shared_buffers = $(isolated_buffers)kB
max_connections = 20
timezone = UTC
log_timezone = UTC
log_min_error_statement = panic
# Restart points: less WAL to keep beside the data, and less to write at the end.
checkpoint_timeout = 1min
max_wal_size = 512MB
# A code above 128 ends the recovery; after any other PostgreSQL takes the archive to end there.
restore_command = 'for i in 1 2 3; do pgbackrest archive-get %f "%p"; s=\$?; [ \$s -gt 1 ] || exit \$s; sleep 5; done; exit 255'
CONF
  ((major < 17)) || echo 'event_triggers = off' >>"$isolated_run/postgresql.conf"
  # Whatever the cluster, its databases and its roles set for their sessions.
  PGOPTIONS='-c statement_timeout=0 -c lock_timeout=0 -c idle_session_timeout=0 -c idle_in_transaction_session_timeout=0'
  PGOPTIONS+=' -c default_transaction_read_only=off -c role=none'
  # The owner of a database must not get a superuser to call their functions or operators, or to load a library.
  PGOPTIONS+=' -c search_path=pg_catalog,pg_temp -c local_preload_libraries='
  ((major < 17)) || PGOPTIONS+=' -c transaction_timeout=0'
  export PGOPTIONS PGTZ=UTC PGCONNECT_TIMEOUT=5 PGHOST=$isolated_run
}

# Gives the restored data its own settings back, without those of a recovery.
isolated_settings_back() {
  sed '/^restore_command\b/d; /^recovery_target/d' "$isolated_run/auto.conf" >"$isolated_data/postgresql.auto.conf"
}

isolated_ask() { # SQL
  psql --username="$HAPG_SUPERUSER" --dbname=postgres --no-psqlrc --tuples-only --no-align --command="$1" 2>/dev/null
}

isolated_runs() {
  kill -0 "$isolated_server" 2>/dev/null
}

isolated_end() { # SIGNAL
  local status=0
  [[ -n $isolated_server ]] || return 0
  kill -"$1" "$isolated_server" 2>/dev/null || true
  wait "$isolated_server" || status=$?
  isolated_server=
  return "$status"
}

# Why the recovery did not succeed: in PostgreSQL's own words, where it ended by itself.
isolated_error() {
  [[ -z $isolated_given_up ]] || { echo "$isolated_given_up" && return; }
  grep -E 'FATAL|PANIC|ERROR|HINT' "$isolated_run/log" | tail -n 3 | tr '\n' ' '
}

# Raises the limits to those of the control file, which follows the WAL. They never fall: a restart replays from an earlier point, where
# the previous values are needed again. It fails if no limit has risen.
isolated_raise_limits() {
  local name value status=1
  while read -r name value; do
    if ((value > ${isolated_limits[$name]:--1})); then
      isolated_limits[$name]=$value
      status=0
    fi
  done < <(pg_controldata "$isolated_data" | sed -n 's/xact/transaction/; s/^\(max_[a-z_]*\) setting: *\([0-9]*\)$/\1 \2/p')
  return "$status"
}

# Prepared transactions need their places whatever is read. Whoever reads a server that still recovers needs all that the leader had.
isolated_limit_options() { # on|off
  local name
  [[ $1 == on || ${isolated_limits[max_prepared_transactions]:-0} != 0 ]] || return 0
  for name in "${!isolated_limits[@]}"; do
    echo "-c $name=${isolated_limits[$name]}"
  done
}

# PostgreSQL takes the locks of prepared transactions after it has left archive recovery and begun a timeline. If it fails there, the next
# start would be a crash recovery, which ignores the target.
isolated_resume_recovery() {
  local timeline
  timeline=$(sed -n 's/.* LOG:  selected new timeline ID: \([0-9]*\)$/\1/p' "$isolated_run/log")
  [[ -n $timeline ]] || return 0
  find "$isolated_data/pg_wal/" -name "$(printf %08X "$timeline")*" -delete
  : >"$isolated_data/recovery.signal"
}

# All that recovery has read, written and logged. Other processes come and go.
isolated_progress() {
  local process
  for process in $(<"/proc/$isolated_server/task/$isolated_server/children"); do
    ! grep --quiet --text -E 'startup|checkpointer' "/proc/$process/cmdline" || sed -n '1,2p' "/proc/$process/io"
  done 2>/dev/null
  stat --format=%s "$isolated_run/log"
}

# Starts the server, and returns once it takes connections: with hot standby "on", where it is paused at the target; with "off" after the
# recovery. It fails where PostgreSQL ended, or makes no progress.
isolated_recover() { # on|off OPTION...
  local hot=$1 doublings=0
  shift
  isolated_raise_limits || true
  while :; do
    # The new process opens the log later. Until then, the previous attempt's error would be taken for its own.
    : >"$isolated_run/log"
    # shellcheck disable=SC2046 # Several options.
    postgres -D "$isolated_data" -c config_file="$isolated_run/postgresql.conf" -c hot_standby="$hot" "${isolated_alone[@]}" \
      $(isolated_limit_options "$hot") "$@" >"$isolated_run/log" 2>&1 &
    isolated_server=$!
    ! isolated_answers "$hot" || return 0
    isolated_end QUIT || true
    grep -qE 'insufficient parameter settings|maximum number of prepared transactions reached|out of shared memory' "$isolated_run/log" ||
      return 1
    if ! isolated_raise_limits; then
      # The leader's lock table also grows with settings that are not in the control file, such as autovacuum_max_workers.
      grep -q 'out of shared memory' "$isolated_run/log" && ((doublings++ < 4)) || return 1
      isolated_limits[max_locks_per_transaction]=$((2 * isolated_limits[max_locks_per_transaction]))
    fi
    isolated_resume_recovery
  done
}

isolated_give_up() { # WHY
  isolated_given_up="$1. The last lines of its log: $(tail -n 3 "$isolated_run/log" | tr '\n' ' ')"
  return 1
}

isolated_answers() { # on|off
  local state paused now progress='' since=$SECONDS
  while isolated_runs; do
    state=$(sed -n 8p "$isolated_data/postmaster.pid" 2>/dev/null || true)
    paused=
    if [[ $state == ready* ]]; then
      [[ $1 == on ]] || return 0
      # It can be read long before it is at the target.
      paused=$(isolated_ask "SELECT CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() ELSE 'ended' END" || true)
    fi
    # It pauses for want of connections too, and says so before.
    ! grep -q 'insufficient parameter settings' "$isolated_run/log" || return 1
    [[ $paused != paused && $paused != ended ]] || return 0
    now=$(isolated_progress)
    [[ $now == "$progress" ]] || since=$SECONDS
    progress=$now
    if ((SECONDS - since >= isolated_patience)); then
      isolated_give_up "PostgreSQL made no progress for $isolated_patience s" || return
    fi
    sleep 0.5
  done
  return 1
}
