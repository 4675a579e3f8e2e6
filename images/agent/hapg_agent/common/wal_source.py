"""The server from which a replica streams: its history, and the WAL that it still has."""
import bisect
import contextlib
import select
from collections.abc import Iterator
from typing import NamedTuple

import psycopg2  # type: ignore[import]
from hapg_agent.common import wal
from hapg_agent.common.system import TIME_SCALE, Failure
from psycopg2.errors import UndefinedFile  # type: ignore[import]
from psycopg2.extras import PhysicalReplicationConnection, ReplicationCursor  # type: ignore[import]

TIMEOUT = 10 * TIME_SCALE
RECORD_HEADER = 24


class Record(NamedTuple):
    """A WAL record, and the history that leads to it."""
    system: str
    forks: list[str]
    timeline: int
    position: int


class WalSource:
    def __init__(self, conninfo: str, segment_size: int) -> None:
        self.conninfo, self.segment_size = conninfo, segment_size
        history = ''
        with self.connect() as cursor:
            cursor.execute('IDENTIFY_SYSTEM')
            self.system, self.timeline, position, _ = cursor.fetchone()
            if self.timeline > 1:
                cursor.execute(f'TIMELINE_HISTORY {self.timeline}')
                history = cursor.fetchone()[1]
        self.forks = wal.forks(history)
        self.ends = wal.ends(history) | {self.timeline: wal.position(position)}

    @contextlib.contextmanager
    def connect(self) -> Iterator[ReplicationCursor]:
        # With the member's name, this connection would count as a synchronous replica.
        options = {'application_name': 'hapostgres-rejoin', 'connect_timeout': TIMEOUT, 'keepalives_idle': 5, 'keepalives_interval': 1}
        with contextlib.closing(psycopg2.connect(self.conninfo, connection_factory=PhysicalReplicationConnection, **options)) as connection:
            yield connection.cursor()

    def descends_from(self, record: Record) -> bool:
        """Whether the record's timeline is in this server's history."""
        if record.system != self.system or record.timeline not in self.ends:
            return False
        return record.forks == self.forks[:list(self.ends).index(record.timeline)]

    def contains(self, record: Record) -> bool:
        return self.descends_from(record) and record.position < self.ends[record.timeline]

    def timeline_of(self, segment: int) -> int:
        """If a timeline ends within the segment, PostgreSQL reads the file of the next timeline."""
        return next((timeline for timeline, end in self.ends.items() if end // self.segment_size > segment), self.timeline)

    def file_name(self, segment: int) -> str:
        return wal.file_name(self.timeline_of(segment), segment, self.segment_size)

    def read(self, start: int, size: int) -> bytes | None:
        """Requests WAL of one segment as a replica does. Returns None if the server has removed it."""
        received = b''
        try:
            with self.connect() as cursor:
                cursor.start_replication(start_lsn=start, timeline=self.timeline_of(start // self.segment_size))
                while len(received) < size:
                    if message := cursor.read_message():
                        received += message.payload
                    elif not select.select([cursor], [], [], TIMEOUT)[0]:
                        raise Failure(f'the leader sent no WAL for {TIMEOUT} s')
        except UndefinedFile:
            return None
        return received[:size]

    def has(self, segment: int) -> bool:
        return segment >= self.ends[self.timeline] // self.segment_size or self.read(segment * self.segment_size, 1) is not None

    def oldest_segment(self, start: int) -> int:
        return start + bisect.bisect_left(range(start, self.ends[self.timeline] // self.segment_size), True, key=self.has)
