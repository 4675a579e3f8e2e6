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

exec python3 -m hapg_agent.repository "$delay"
