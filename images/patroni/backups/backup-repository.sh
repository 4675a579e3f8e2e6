#!/usr/bin/env bash
# Serves a backup repository to the members of its cluster, and backs the cluster up at its times. Where the repository is in a bucket or on
# an SSH server, it hands on what members send; the directory here then holds locks and the last verification.
set -euo pipefail

readonly home=/var/lib/pgbackrest

fail() {
  echo "backup-repository: $*" >&2
  exit 1
}

[[ -d $home && -O $home && -w $home ]] ||
  fail "$home must be a writable directory owned by uid $(id -u). Run 'setup', or chown the host directory to $(id -u):$(id -g)"

# If all hosts have restarted, the members need the CPU first. The scheduler can do nothing until one of them leads.
delay=0
[[ ! -e $home/.hapostgres.lock ]] || delay=10

# shellcheck source=/dev/null
source /usr/local/bin/hold-directory
hold_directory "$home" "$home/.hapostgres.lock"

# shellcheck source=/dev/null
source /usr/local/bin/repository-secrets

# Nobody writes here before the repository is known to be this cluster's.
readonly closed=$home/lock/$PGBACKREST_STANZA.stop
if [[ ${HAPG_SWARM-} ]]; then
  pgbackrest --log-level-console=warn stop
else
  echo "backup-repository: archive ownership is not checked because 'docker stack deploy' does not provide the swarm ID." \
    "Make sure that no other cluster writes to this repository." >&2
  rm -f "$closed"
fi

pgbackrest server &
server=$!
if [[ ${HAPG_SWARM-} ]]; then
  {
    python3 /usr/local/bin/archive-owner guard
    kill "$server"
  } &
fi
{
  sleep "$delay"
  while [[ -e $closed ]]; do sleep 0.5; done
  exec python3 /usr/local/bin/backup-schedule
} &
schedule=$!
# A backup that is cut off is taken again; the server closes its connections.
# An image of an earlier release would leave the repository closed.
trap 'kill "$server" "$schedule" 2>/dev/null; rm -f "$closed"; exit 0' TERM INT
# Not "wait -n": bash misses a process that ends at that moment, and waits for the other one.
{
  tail --pid="$schedule" --follow /dev/null
  kill "$server"
} &
status=0
wait "$server" || status=$?
fail "the pgBackRest server or the backup scheduler exited (server exit code $status)"
