#!/usr/bin/env bash
# Names whoever streams from the leader among HAPG_HOSTS, one a line.
set -euo pipefail
psql --no-psqlrc --quiet --no-align --tuples-only --set=ON_ERROR_STOP=1 \
  --command='SELECT application_name FROM pg_catalog.pg_stat_replication ORDER BY 1' \
  "host=$HAPG_HOSTS port=$HAPG_PORT user=$HAPG_SUPERUSER dbname=postgres sslmode=verify-full target_session_attrs=read-write"
