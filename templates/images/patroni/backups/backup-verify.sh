#!/usr/bin/env bash
# Proves a backup repository, beside which it runs: restores the newest backup into a directory of its own and recovers it without a
# network, first to a time at random, then with all WAL that was archived. What it holds at that time is compared with the cluster's
# heartbeats; then every table and index and every page's checksum is checked, and the copy is deleted. The result is written to
# HOME/verified.json, whether it is good or not, and read from there by the schedule and by `backups`.
set -euo pipefail

readonly home=/var/lib/pgbackrest
readonly copy=$home/verify
started=$(date +%s)
recovered_at= # When PostgreSQL took connections: what a restore lasts, without the checks that follow here.
target=       # The time at random; empty where there was none.
heartbeats=   # How many were compared.

# shellcheck disable=SC2329 # Called by the trap.
clean() {
  isolated_end QUIT || true
  rm -rf "$copy"
}
trap clean EXIT

result() { # true|false MESSAGE RECOVERED
  python3 - "$@" "$started" "$recovered_at" "$target" "$heartbeats" "$home/verified.json" <<'PYTHON'
import json, os, sys, time
ok, message, recovered, started, recovered_at, target, heartbeats, path = sys.argv[1:]
result = {
    'ok': ok == 'true',
    'message': message,
    'recovered': recovered,
    'started': int(started),
    'recoveredAt': int(recovered_at) if recovered_at else None,
    'target': target,
    'heartbeats': int(heartbeats) if heartbeats else None,
    'ended': int(time.time()),
}
with open(path + '.new', 'w') as file:
    json.dump(result, file)
os.replace(path + '.new', path)
print(json.dumps(result))
PYTHON
}

fail() {
  result false "$*" ""
  exit 1
}

end_of() { # FILE
  tail -n 5 "$1" | tr '\n' ' '
}

restore() { # OPTION...
  pgbackrest --set="$set" --target-timeline="$timeline" --tablespace-map-all="$copy/tablespaces" "$@" restore >"$copy/error" 2>&1 ||
    fail "pgBackRest restored nothing: $(end_of "$copy/error")"
  isolate "$copy/data" "$copy/run"
}

stop() {
  isolated_end INT || fail "the recovered PostgreSQL did not stop: $(end_of "$copy/run/log")"
}

not_recovered() {
  ! grep -q 'Create this directory for the tablespace' "$copy/run/log" ||
    fail "skipped: a tablespace was made since the newest backup, and has no place here; the next backup has it"
  fail "PostgreSQL did not recover: $(isolated_error)"
}

# The last heartbeat, in $number and $chain.
read_heartbeat() {
  local row
  row=$(heartbeat read 2>"$copy/error") || grep -q 'does not exist' "$copy/error" ||
    fail "the heartbeats could not be read: $(end_of "$copy/error")"
  IFS='|' read -r number chain <<<"${row:--1|}"
}

# shellcheck source=/dev/null
source /usr/local/bin/repository-secrets
# shellcheck source=/dev/null
source /usr/local/bin/isolated-postgres

# Another verification of this repository, asked for or due.
mkdir -p "$copy"
exec {lock}<"$home/verify"
flock --exclusive --nonblock "$lock" || { trap - EXIT; echo "backup-verify: another verification is under way" >&2; exit 50; }
rm -rf "$copy/data" "$copy/tablespaces" "$copy/run"
mkdir --mode=0700 "$copy/data" "$copy/tablespaces" "$copy/run"

# The members' servers are not asked: what is here has to be enough.
sed '/^pg[0-9]*-/d' "${PGBACKREST_CONFIG:-/etc/pgbackrest/pgbackrest.conf}" >"$copy/pgbackrest.conf"
printf 'pg1-path=%s\n' "$copy/data" >>"$copy/pgbackrest.conf"
export PGBACKREST_CONFIG=$copy/pgbackrest.conf PGBACKREST_LOCK_PATH=$copy/lock PGBACKREST_LOG_LEVEL_CONSOLE=warn

path=$(python3 /usr/local/bin/recovery-path random 2>"$copy/error") || fail "the archive could not be read: $(end_of "$copy/error")"
read -r newest set timeline bytes target <<<"$path"

# The repository is on this disk, and WAL has precedence: a tenth of the disk stays free for it, or 10 GB.
read -r size free block < <(stat --file-system --format='%b %a %S' "$home")
isolated_reserve=$((size * block / 10 < 10 << 30 ? size * block / 10 : 10 << 30))
((free * block - bytes >= isolated_reserve)) ||
  fail "skipped, as the disk has too little room: a copy takes $((bytes >> 20)) MB, and of the $((free * block >> 20)) MB that are free" \
    "$((isolated_reserve >> 20)) MB are for WAL"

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
recovered_at=$(date +%s)
ended=$(isolated_ask "SELECT pg_walfile_name(pg_last_wal_replay_lsn() - 1::numeric)")
[[ ! ${ended:8} < ${newest:8} ]] ||
  fail "recovery ended in WAL $ended, but the archive goes on to $newest: a file after it is missing or damaged"
recovered=$(isolated_ask "SELECT coalesce(to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS'), '')")

[[ -n $target ]] || read_heartbeat
compared=$(heartbeat compare "${target:-infinity}" "$number" "$chain" 2>"$copy/error") ||
  grep -q 'does not exist' "$copy/error" ||
  fail "the heartbeats could not be compared: $(end_of "$copy/error")"
IFS='|' read -r heartbeats fault <<<"${compared:-0|}"
[[ -z $fault ]] || fail "restored to ${target:-the end of the archive}, $fault"

pg_amcheck --username="$HAPG_SUPERUSER" --all --install-missing --heapallindexed >"$copy/amcheck" 2>&1 ||
  fail "pg_amcheck: $(end_of "$copy/amcheck")"
stop
pg_checksums --check --pgdata="$copy/data" >"$copy/checksums" 2>&1 || fail "pg_checksums: $(end_of "$copy/checksums")"
result true "" "$recovered"
