#!/usr/bin/env bash
# Closes the WAL segment of the leader among HAPG_HOSTS, prints "leader=HOST", and waits up to a minute for the segment to be archived.
# Fails if archiving fails or makes no progress. A backlog that is still shrinking is left to push-wal.sh.
set -euo pipefail

psql -XqAt -v ON_ERROR_STOP=1 -v VERBOSITY=terse \
  "host=$HAPG_HOSTS port=$HAPG_PORT dbname=postgres user=$HAPG_SUPERUSER sslmode=verify-full target_session_attrs=primary" <<'SQL'
\echo leader=:HOST
-- Recovery to a time requires a later commit in the archive.
SET synchronous_commit = local;
SELECT pg_current_xact_id() \g /dev/null
DO $$
DECLARE
  initial pg_stat_archiver := (SELECT a FROM pg_stat_archiver a);
  latest pg_stat_archiver;
  segment text := pg_walfile_name(pg_switch_wal() - 1::numeric);
BEGIN
  WHILE pg_stat_file(format('pg_wal/archive_status/%s.ready', segment), true) IS DISTINCT FROM NULL LOOP
    PERFORM pg_stat_clear_snapshot();
    SELECT * INTO latest FROM pg_stat_archiver;
    IF latest.failed_count >= initial.failed_count + 3 THEN
      RAISE 'archive_command fails for %', latest.last_failed_wal;
    ELSIF clock_timestamp() > now() + interval '1 minute' THEN
      EXIT WHEN latest.archived_count > initial.archived_count;
      RAISE 'no WAL segment was archived within a minute';
    END IF;
    PERFORM pg_sleep(0.1);
  END LOOP;
END $$;
SQL
