"""Archives the last writes before a restore."""
from pathlib import Path

from hapg_agent.cluster import Cluster
from hapg_agent.common import pgbackrest, server
from hapg_agent.common.system import Failure, run
from hapg_agent.storage.directory import DATA, hold

SWITCH = r'''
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
'''


def switch(cluster: Cluster) -> str:
    """Closes the leader's WAL segment, and returns the leader. A backlog that is still shrinking after a minute is left to push()."""
    leader = cluster.leader('primary')
    leader.psql(SWITCH, VERBOSITY='terse')
    return leader.parameters['host'].removesuffix(f'.{cluster.domain}')


def push() -> None:
    """Archives the WAL that a stopped leader has left. A clean shutdown closes the last segment that contains commits."""
    hold()
    # With a queue limit, dropped WAL would count as archived.
    pgbackrest.reconfigure(Path('/tmp/push.conf'), 'archive-push-queue-max=')
    for ready in sorted(DATA.glob('pg_wal/archive_status/*.ready')):
        run('pgbackrest-push', f'pg_wal/{ready.stem}', cwd=DATA, environment={'PGBACKREST_SPOOL_PATH': '/tmp/spool'})
    if 'shut down' not in server.control(DATA)[server.STATE]:
        raise Failure('the leader did not shut down cleanly, so its last WAL segment is incomplete')
