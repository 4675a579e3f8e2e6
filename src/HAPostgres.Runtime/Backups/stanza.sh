#!/usr/bin/env bash
# Lets a repository, beside which it runs, take the WAL of the database cluster that its members have now.
set -euo pipefail

# A backup that is under way has pgBackRest's lock.
for ((tries = 24; tries > 0; tries--)); do
  if pgbackrest --log-level-console=off stanza-create || pgbackrest --log-level-console=off --log-level-stderr=error stanza-upgrade; then
    exit 0
  fi
  sleep 5
done
exit 1
