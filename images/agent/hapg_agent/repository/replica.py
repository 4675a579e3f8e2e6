"""Usage: python3 -m hapg_agent.repository.replica repository|upstream --datadir=DIRECTORY ...

Creates the data of a replica from the newest backup that is not known to be bad. Patroni runs it, and copies another member if it fails.
If the directory already has data, only the differences are restored.
"""
import argparse
import os
import re
import signal
import sys
from pathlib import Path

from hapg_agent.common import pgbackrest, service, sql, wal
from hapg_agent.common.system import Failure, describe, run
from hapg_agent.repository import contents, recovery_path

# The most WAL to replay, in percent of the backup's size. One process replays it, so beyond this limit a copy is expected to be faster.
MOST_WAL = 30
# Seconds for the selection of a backup. An unresponsive repository must not delay the copy that replaces it.
PATIENCE = 15


def expire(*_: object) -> None:
    raise Failure(f'no response within {PATIENCE} s')


def newest_backup() -> tuple[contents.Holdings, recovery_path.Path]:
    signal.signal(signal.SIGALRM, expire)
    signal.alarm(PATIENCE)
    try:
        held = contents.read()
        return held, recovery_path.to_end(held)
    except Failure as failure:
        raise Failure(f'could not select a backup: {failure}') from None
    finally:
        signal.alarm(0)


def restore(data: Path, label: str) -> None:
    data.mkdir(parents=True, exist_ok=True)
    data.chmod(0o700)
    pgbackrest.restore(label, '--delta', '--type=none', f'--pg1-path={data}')


def fetch(data: Path, name: str) -> bool:
    if found := pgbackrest.fetch_wal(name, data / 'pg_wal' / name):
        # A member archives what it receives, but the archive already has this file.
        (data / 'pg_wal/archive_status' / f'{name}.done').touch()
    return found


def fetch_all(data: Path, timeline: int, newest: str) -> None:
    """Leaves nothing for a restore_command, which would delay every promotion. The leader still has all WAL after the newest file."""
    timelines = [timeline]
    if timeline > 1:
        if not fetch(data, history := wal.history_name(timeline)):
            raise Failure(f'could not read {history} from the archive')
        timelines += reversed(wal.ends((data / 'pg_wal' / history).read_text(errors='replace')))
    (first,) = re.findall(r'(?m)^START WAL LOCATION: .*\(file (\w+)\)$', (data / 'backup_label').read_text(errors='replace'))
    for segment in range(wal.segment_of(first), wal.segment_of(newest) + 1):
        # PostgreSQL reads a segment from the latest timeline that has it.
        if not any(fetch(data, wal.file_name(candidate, segment)) for candidate in timelines):
            raise Failure(f'WAL is missing from the archive: {wal.file_name(timeline, segment)[8:]}')


def from_repository(data: Path, source: str) -> str:
    """The source is the connection string of the member from which the replica will stream."""
    pgbackrest.use_repository(1)
    os.environ.update(PGBACKREST_ARCHIVE_ASYNC='n', PGBACKREST_PG1_PATH=str(data), PGBACKREST_IO_TIMEOUT='3')
    system, timeline, position, _ = sql.Endpoint().rows('IDENTIFY_SYSTEM', f'{source} replication=true')[0]
    held, path = newest_backup()
    backup = path.backup
    if path.timeline != int(timeline):
        raise Failure(f'the archive is on timeline {path.timeline}, but the cluster is on timeline {timeline}')
    if int(system) not in (database.system_id for database in held.databases if database.id == backup.database):
        raise Failure('the repository contains backups of another cluster')
    if (replayed := wal.position(position) - backup.begin) * 100 > backup.size * MOST_WAL:
        raise Failure(f'skipping the {backup.size >> 20} MB backup: copying a member is faster than replaying {replayed >> 20} MB of WAL')
    restore(data, backup.label)
    # The members have archived more WAL during the restore.
    newest = newest_backup()[1].archive.newest
    fetch_all(data, path.timeline, newest)
    return f'restored {backup.label}, with WAL up to {newest}'


def from_upstream(data: Path, stanza: str) -> str:
    """Creates the first member of a standby cluster, which has no other source. Its restore_command supplies the WAL."""
    os.environ.update(PGBACKREST_CONFIG='/etc/pgbackrest/upstream.conf', PGBACKREST_STANZA=stanza)
    corrupt: list[str] = []
    while True:
        label = recovery_path.to_end(recovery_path.without(contents.read(), tuple(corrupt)), last_resort=True).backup.label
        try:
            restore(data, label)
            return f'restored {label} of {stanza}'
        except pgbackrest.RestoreFailure as failure:
            if failure.code != 'corrupt':
                raise
            service.log('replica-from-upstream', f'{label} is corrupt; falling back to an older backup. {failure}')
        corrupt.append(label)
        # --delta rejects a directory that is neither empty nor recognizable as a data directory.
        run('find', data, '-mindepth', '1', '-delete')


def main() -> None:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    for name in ('source', '--datadir', '--connstring', '--stanza'):
        parser.add_argument(name)
    arguments = parser.parse_known_args()[0]
    data, name = Path(arguments.datadir), f'replica-from-{arguments.source}'
    try:
        result = from_upstream(data, arguments.stanza) if arguments.source == 'upstream' else from_repository(data, arguments.connstring)
    except (Failure, OSError) as error:
        sys.exit(f'{name}: {describe(error)}')
    service.log(name, result)


main()
