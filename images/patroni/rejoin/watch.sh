#!/usr/bin/env bash
# Runs rejoin.py while this member is a replica that does not stream. The check is a shell script because it runs all the time.
# Use: watch.sh DATA_DIRECTORY
set -uo pipefail

# Bash exits with status 254 if it cannot fork. Perl waits and restarts this script without a fork.
trap '(($? != 254)) || exec perl -e "sleep 5; exec @ARGV" bash "$0" "$@"' EXIT

previous='' failures=0
while :; do
  sleep 5
  receiver=''
  [[ ! -e $1/standby.signal ]] || receiver=$(grep --files-with-matches --no-messages '^postgres: .*walreceiver' /proc/[0-9]*/cmdline)
  # A WAL receiver that fails is replaced by a new process.
  if [[ ! -e $1/standby.signal || ! -e $1/postmaster.pid || (-n $receiver && $receiver == "$previous") ]]; then
    failures=0
  elif ((++failures > 2)); then
    nice python3 -B "${0%/*}/rejoin.py" "$1"
  fi
  previous=$receiver
done
