"""The trial restore of a verification. The arguments are a directory and the bytes that must stay free. The result is printed as JSON.

It restores the newest usable backup and recovers it, first to a random time and then to the end of the archive. It compares the copy with
the cluster's heartbeats, and checks every table, B-tree index and page checksum. The outcome is one of:
  passed
  unknown                 The trial could not run, which says nothing about the backup.
  bad-restore, bad-data   The backup is bad.
  lost-wal, failed        The recovery is incomplete, but the backup is not known to be the cause.
"""
import contextlib
import json
import os
import re
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from hapg_agent.common import disk, heartbeat, pgbackrest, sql
from hapg_agent.common.recovery import Recovery
from hapg_agent.common.system import Failure, Json, execute, run, tail
from hapg_agent.repository import contents, recovery_path

HOST_ERRORS = 'No space left on device|out of (shared )?memory|Cannot allocate memory|terminated by signal 9'
# Only a superuser can overload a function in pg_catalog. Comparing an index with its table evaluates its expressions and predicate, which
# are a user's code, so only the structure of such an index is checked.
CHECK_INDEXES = r'''
SELECT format('ALTER EVENT TRIGGER %I DISABLE', evtname) FROM pg_event_trigger \gexec
SET client_min_messages = warning;
DROP EXTENSION IF EXISTS amcheck CASCADE;
CREATE EXTENSION amcheck SCHEMA pg_catalog;
SELECT format('SELECT bt_index_check(%s::regclass, %L::boolean)', indexrelid, indexprs IS NULL AND indpred IS NULL)
FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am am ON am.oid = relam
WHERE amname = 'btree' AND relkind = 'i' AND relpersistence <> 't' AND indisvalid AND indisready AND indislive \gexec
'''


class Finding(Failure):
    """The code is the outcome. After any other failure, the outcome is unknown."""


@contextlib.contextmanager
def step(subject: str, corruption: str = '') -> Iterator[None]:
    """The pattern matches the errors that prove the data to be bad."""
    try:
        yield
    except Failure as failure:
        output = re.sub('(?m)^LOCATION:.*', '', getattr(failure, 'output', '') or str(failure))
        raise Finding(f'{subject}: {tail(output, 5)}', 'bad-data' if corruption and re.search(corruption, output) else 'unknown') from None


class Trial:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.server: Recovery | None = None
        self.result: Json = {}

    def log(self) -> str:
        return disk.read(self.server.log) if self.server else ''

    def run(self, reserve: int) -> None:
        with step('the archive could not be read'):
            path = recovery_path.to_end(contents.read())
            target = recovery_path.on_the_way(path.backup.stop, recovery_path.last_commit(path.archive))
        newest, backup, timeline, size = path.archive.newest, path.backup.label, str(path.timeline), recovery_path.needed(path)
        self.result['backup'] = backup
        if (free := shutil.disk_usage(self.directory).free) - size < reserve:
            raise Failure(
                f'skipped: not enough disk space. The trial restore needs {size >> 20} MB, and {free >> 20} MB are free, of which '
                f'{reserve >> 20} MB are reserved for WAL'
            )
        server, last = self.restore(backup, timeline), None
        if target and self.recover(server, recovery_target_timeline=timeline, recovery_target_time=target):
            last = read_heartbeats(server, heartbeat.LAST)
            promoted = server.endpoint.value('SELECT pg_is_in_recovery()') == 'f'
            server.stop()
            # If the server was not readable at the target yet, it started a timeline instead of pausing.
            server = self.restore(backup, timeline, '--delta') if promoted else server
        else:
            target = ''
        self.recover(server, recovery_target_timeline=timeline)
        self.result |= {'recoveredAt': int(time.time()), 'target': target}
        if (ended := server.last_segment())[8:] < newest[8:]:
            message = f'recovery stopped at WAL {ended}, but the archive continues to {newest}: a WAL file is missing or corrupt'
            raise Finding(message, 'lost-wal')
        recovered = server.endpoint.value("SELECT to_char(pg_last_xact_replay_timestamp(), 'YYYY-MM-DD HH24:MI:SS')")
        number, chain = (last if target else read_heartbeats(server, heartbeat.LAST)) or ['-1', '']
        rows, fault = read_heartbeats(server, heartbeat.COMPARE, target=target or 'infinity', number=number, chain=chain) or ['0', '']
        self.result['heartbeats'] = int(rows)
        if fault:
            outcome = 'failed' if fault.startswith('the leader wrote no heartbeat') else 'bad-data'
            raise Finding(f"heartbeat check at {target or 'the end of the archive'}: {fault}", outcome)
        check_data(server)
        self.result |= {'recovered': recovered, 'outcome': 'passed'}

    def restore(self, backup: str, timeline: str, *options: str) -> Recovery:
        tablespaces = f'--tablespace-map-all={self.directory}/tablespaces'
        try:
            pgbackrest.restore(backup, f'--target-timeline={timeline}', tablespaces, *options)
        except pgbackrest.RestoreFailure as failure:
            raise Finding(str(failure), 'bad-restore' if pgbackrest.is_corrupt(failure.status, failure.log) else 'unknown') from None
        self.server = Recovery(self.directory / 'data', os.environ['HAPG_SUPERUSER'])
        return self.server

    def recover(self, server: Recovery, **settings: str) -> bool:
        """Returns false if the WAL ends before the target. The recovery to the end then shows whether a file is missing."""
        has_target = 'recovery_target_time' in settings
        try:
            server.recover(has_target, **settings)
            return True
        except Failure as failure:
            log, outcome = self.log(), 'unknown'
            if has_target and re.search('recovery ended before configured|before consistent recovery point', log):
                return False
            if 'Create this directory for the tablespace' in log:
                raise Failure(
                    'skipped: a tablespace created after the newest backup cannot be restored here. The next backup will include it'
                ) from None
            # If the archive cannot be read, or WAL of the backup is missing, the checksums show whether the repository is at fault.
            if 'CONTEXT:  WAL redo at' in log and 'could not restore file' not in log:
                outcome = 'failed' if 'consistent recovery state reached' in log else 'bad-restore'
            elif re.search('PANIC:|FATAL: .*(timeline|checkpoint|backup_label|control file)', log):
                outcome = 'failed'
            raise Finding(f'PostgreSQL did not recover: {failure}', 'unknown' if failure.code == 'stalled' else outcome) from None


def read_heartbeats(server: Recovery, query: str, **variables: str) -> list[str] | None:
    """Returns the first row, or None if the copy has no heartbeats."""
    try:
        return next(iter(server.endpoint.replace(user=heartbeat.MONITOR, dbname=heartbeat.MONITOR).rows(query, **variables)), None)
    except Failure as failure:
        if 'does not exist' in str(failure):
            return None
        raise Finding(f'the heartbeats could not be read: {failure}', 'failed') from None


def check_data(server: Recovery) -> None:
    with step('the databases could not be listed'):
        # Owners choose the settings of databases and roles, which could make a check fail.
        databases = server.endpoint.column(f'DELETE FROM pg_db_role_setting; {sql.DATABASES}')
    for database in databases:
        # The SQLSTATEs are data_corrupted, index_corrupted and undefined_file.
        with step(f'amcheck, database {database}', 'ERROR:  (XX00[12]:|58P01: could not open file)'):
            server.endpoint.replace(dbname=database).psql(CHECK_INDEXES, '--output=/dev/null', VERBOSITY='verbose')
    with step('pg_amcheck', r'(?m)^heap table .*, block \d+|ERROR:  (invalid page|could not (open file|read block))'):
        status, output, error = execute('pg_amcheck', '--all', '--no-dependent-indexes', environment=server.endpoint.environment)
        if status:
            raise Failure(error + output)
    server.stop()
    with step('pg_checksums', r'checksum verification failed|: read \d+ of \d+'):
        run('pg_checksums', '--check', server.data)


def main(directory: Path, reserve: int) -> None:
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    # The server's log can exceed the size of /tmp.
    tempfile.tempdir = str(directory / 'run')
    # The members' servers are removed from the configuration, because the repository alone must be sufficient.
    pgbackrest.reconfigure(directory / 'pgbackrest.conf', r'pg\d*-', f'pg1-path={directory}/data\n')
    os.environ.update(PGBACKREST_LOCK_PATH=f'{directory}/lock', PGBACKREST_LOG_LEVEL_CONSOLE='warn')
    trial = Trial(directory)
    try:
        trial.run(reserve)
    except (Failure, OSError) as error:
        outcome = error.code if isinstance(error, Finding) and not re.search(HOST_ERRORS, trial.log()) else 'unknown'
        trial.result |= {'outcome': outcome, 'message': str(error).encode(errors='replace').decode()}
    finally:
        if trial.server:
            trial.server.stop(immediately=True)
    print(json.dumps(trial.result))


if __name__ == '__main__':
    main(Path(sys.argv[1]), int(sys.argv[2]))
