#!/usr/bin/env bash
# Reads a backup repository of the cluster that this one follows, for the members: they have neither its credentials nor a way out
# of the swarm.
set -euo pipefail

# shellcheck source=/dev/null
source /usr/local/bin/repository-secrets

exec pgbackrest server
