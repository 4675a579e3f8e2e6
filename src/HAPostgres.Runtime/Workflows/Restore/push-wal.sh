#!/usr/bin/env bash
# Archives the WAL that a stopped leader has left. A clean shutdown closes the last segment that contains commits.
set -euo pipefail
shopt -s nullglob

# shellcheck source=/dev/null
source /usr/local/bin/hold-directory
hold_directory /var/lib/postgresql /var/lib/postgresql/.hapostgres.lock
cd /var/lib/postgresql/data

# With a queue limit, dropped WAL would count as archived.
sed '/^archive-push-queue-max=/d' /etc/pgbackrest/pgbackrest.conf >/tmp/push.conf
export PGBACKREST_CONFIG=/tmp/push.conf PGBACKREST_SPOOL_PATH=/tmp/spool
for ready in pg_wal/archive_status/*.ready; do
  pgbackrest-push "pg_wal/$(basename "$ready" .ready)"
done
if [[ $(LC_ALL=C pg_controldata .) != *'shut down'* ]]; then
  echo 'the leader did not shut down cleanly, so its last WAL segment is incomplete' >&2
  exit 1
fi
