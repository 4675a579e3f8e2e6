"""The WAL directory of a running replica, and the segments that it receives from the backup repository."""
import contextlib
import functools
import os
import re
from pathlib import Path

from hapg_agent.common import disk, history, pgbackrest, server, wal
from hapg_agent.common.system import Failure, execute, in_parallel, retry, wait_until
from hapg_agent.common.wal_source import RECORD_HEADER, Record, WalSource

# Seconds for which a failing repository is retried. It may be starting together with this member.
REPOSITORY_PATIENCE = 120
DOWNLOADS = 4
# Segments that may wait for replay. This limits the disk space for a long gap.
READ_AHEAD = 32


class Unavailable(Exception):
    """The repository cannot supply a segment."""


def process_titles(kind: str) -> dict[str, str]:
    """Returns the titles of PostgreSQL's processes of one kind, by process ID."""
    titles = {}
    for process in Path('/proc').glob('[0-9]*'):
        with contextlib.suppress(OSError):
            titles[process.name] = (process / 'cmdline').read_text(errors='replace')
    return {number: title for number, title in titles.items() if title.startswith('postgres: ') and kind in title}


def last_record(data: Path) -> Record:
    control = server.control(data)
    timeline, position = history.last_record(data / 'pg_wal', int(control['Bytes per WAL segment']))
    if position < wal.position(control[server.CHECKPOINT]):
        raise Failure("this replica's WAL ends before its last checkpoint, so its history is unknown")
    return Record(control[server.SYSTEM_ID], history.forks(data, timeline), timeline, position)


class LocalWal:
    def __init__(self, data: Path, source: WalSource) -> None:
        self.data, self.source = data, source
        self.postmaster = self.read_postmaster()

    def read_postmaster(self) -> str:
        return (self.data / 'postmaster.pid').read_text().split()[0]

    def require_same_replica(self) -> None:
        if self.read_postmaster() != self.postmaster or not (self.data / 'standby.signal').exists():
            raise Failure('PostgreSQL was restarted or promoted')

    def path(self, segment: int) -> Path:
        return self.data / 'pg_wal' / self.source.file_name(segment)

    def is_written(self, segment: int) -> bool:
        return self.path(segment).exists() and history.is_written(self.path(segment), self.source.segment_size)

    def is_complete(self, segment: int) -> bool:
        return self.is_written(segment) and execute('pg_waldump', '--quiet', self.path(segment), self.path(segment))[0] == 0

    def last_segment(self) -> int:
        """Returns the segment at which replay stops. After pg_rewind, more segments can follow a gap."""
        # PostgreSQL updates the control file only after it has read the first record that the label names.
        label = re.search(r'START WAL LOCATION: (\S+)', disk.read(self.data / 'backup_label'))
        start = label[1] if label else server.control(self.data)["Latest checkpoint's REDO location"]
        segment = wal.position(start) // self.source.segment_size
        while self.is_written(segment) and self.is_written(segment + 1):
            segment += 1
        return segment

    def has_room_for(self, segment: int) -> bool:
        """Reads the process title, because a replica that is not consistent yet accepts no connections."""
        replaying = re.search(r'(?:recovering|waiting for) \w{8}(\w{16})', ' '.join(process_titles('startup').values()))
        return not replaying or replaying[1] >= self.source.file_name(max(0, segment - READ_AHEAD))[8:]

    def fetch(self, segments: range, last: Record) -> None:
        """PostgreSQL has no restore_command, because a promotion would wait for it. It reads these files when it retries streaming."""
        for start in segments[::DOWNLOADS]:
            if not wait_until(functools.partial(self.has_room_for, start), 60, 0.2):
                raise Failure('replay does not advance')
            batch = range(start, min(start + DOWNLOADS, segments.stop))
            try:
                in_parallel(self.download, batch)
                for segment in batch:
                    self.compare(segment, last)
                    self.install(segment)
            finally:
                for segment in batch:
                    self.temporary(segment).unlink(missing_ok=True)

    def temporary(self, segment: int) -> Path:
        return self.data / 'pg_wal' / f'xlogtemp.rejoin{segment % DOWNLOADS}'

    def download(self, segment: int) -> None:
        name = self.source.file_name(segment)

        def attempt() -> None:
            # pgBackRest 2.55.1 reads all repositories but the first as if they were not encrypted.
            if not pgbackrest.fetch_wal(name, self.temporary(segment), '--repo=1', '--no-archive-async', patience=REPOSITORY_PATIENCE):
                raise Unavailable(f'the repository does not have WAL segment {name}')

        try:
            retry(attempt, REPOSITORY_PATIENCE, 5)
        except Failure as error:
            self.require_same_replica()
            raise Unavailable(f'could not read WAL segment {name} from the repository ({error})') from None

    def compare(self, segment: int, last: Record) -> None:
        """Two histories can have the same timeline number. The header of the replica's last record contains that record's checksum."""
        number, offset = divmod(last.position, self.source.segment_size)
        if (segment, self.source.timeline_of(segment)) == (number, last.timeline):
            header = slice(offset, offset + RECORD_HEADER)
            if self.path(segment).read_bytes()[header] != self.temporary(segment).read_bytes()[header]:
                raise Failure(f'WAL segment {self.path(segment).name} differs from the archived one, so the leader may lack this data')

    def install(self, segment: int) -> None:
        with self.temporary(segment).open('rb') as file:
            os.fsync(file.fileno())
        self.require_same_replica()
        # The segment must not be archived again.
        (self.data / 'pg_wal/archive_status' / f'{self.path(segment).name}.done').touch(0o600)
        self.temporary(segment).chmod(0o600)
        self.temporary(segment).replace(self.path(segment))
