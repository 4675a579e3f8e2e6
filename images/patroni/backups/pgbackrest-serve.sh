#!/usr/bin/env bash
# Lets the backup repository read this member's data, for as long as the container runs. It listens for the repository's certificate alone.
set -uo pipefail

# Where the superuser logs in by password on the socket, too.
[[ ! -r /run/secrets/superuser_password ]] || PGPASSWORD=$(</run/secrets/superuser_password)
export PGPASSWORD

# Bash exits with status 254 if it cannot fork. Perl waits and restarts this script without a fork.
trap '(($? != 254)) || exec perl -e "sleep 5; exec @ARGV" bash "$0"' EXIT

while :; do
  pgbackrest server
  echo "pgbackrest-serve: the server exited with code $?; restarting it in 5 s" >&2
  sleep 5
done
