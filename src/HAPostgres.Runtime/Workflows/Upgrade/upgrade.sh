#!/usr/bin/env bash
# Runs one command of the image's upgrade program.
set -euo pipefail

if [[ ! -d /usr/local/lib/upgrade ]]; then
  echo "the Patroni image does not support major upgrades. Deploy this release's images with the old postgres.version first" >&2
  exit 1
fi
exec python3 /usr/local/lib/upgrade "$HAPG_COMMAND" "$HAPG_MEMBER"
