#!/usr/bin/env bash
# Runs in the Patroni image, and compares pgbench with and without pg_stat_statements. Prints the transactions per second of each run.
# One server without a network, a pooler or fsync gives the library its largest share of the work.
set -euo pipefail
export PGDATA=/tmp/data PGHOST=/tmp PGDATABASE=postgres PGUSER=postgres
initdb --no-sync --auth=trust --username=postgres >/dev/null

rate() { # SCRIPT
  pgbench --no-vacuum --client 8 --jobs 2 --time 5 --builtin "$1" | sed -n 's/^tps = \([0-9]*\).*/\1/p'
}

printf '| Library | select-only | tpcb-like |\n|---|---|---|\n'
for _ in 1 2 3 4 5; do
  for library in '' pg_stat_statements; do
    pg_ctl start --silent --log /tmp/log \
      --options "-k /tmp -c fsync=off -c shared_preload_libraries=$library -c pg_stat_statements.track_utility=off"
    pgbench --initialize --scale 5 --quiet 2>/tmp/log
    echo "| ${library:-None} | $(rate select-only) | $(rate tpcb-like) |"
    pg_ctl stop --silent
  done
done
