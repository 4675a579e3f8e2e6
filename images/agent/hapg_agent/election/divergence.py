"""Compares a member's WAL with the leader's. Patroni compares only timeline numbers, and rewinds whatever the leader lacks."""
import contextlib
import urllib.parse
from collections.abc import Iterator
from pathlib import Path

import psycopg2  # type: ignore[import]
from hapg_agent.common import history, server, wal
from hapg_agent.common.system import Failure, Json, describe, run, secret
from hapg_agent.common.wal_source import RECORD_HEADER, Record, WalSource
from psycopg2.extensions import make_dsn  # type: ignore[import]

# The compared bytes include the checksums of the last records.
COMPARED = 1024


class Unreadable(Exception):
    """The member's own history is unknown."""


def conninfo(leader: Json, login: Json) -> str:
    """The arguments are the leader's key in etcd and Patroni's settings for the replication user."""
    url = urllib.parse.urlsplit(leader['conn_url'])
    options = {name: value for name, value in login.items() if name != 'username'}
    return make_dsn(host=url.hostname, port=url.port, user=login['username'], password=secret('replication_password'), **options)


def is_equal(data: Path, timeline: int, source: WalSource, start: int, end: int) -> bool | None:
    """Compares the part of the range that is in its last segment. Returns None if either server lacks that segment."""
    segment = (end - 1) // source.segment_size
    start = max(start, segment * source.segment_size)
    file = data / 'pg_wal' / wal.file_name(timeline, segment, source.segment_size)
    if not file.exists() or (theirs := source.read(start, end - start)) is None:
        return None
    with file.open('rb') as own:
        own.seek(start % source.segment_size)
        return own.read(end - start) == theirs


def count_commits(data: Path, last: Record, start: int) -> int | None:
    """Returns None if the WAL between the position and the last record cannot be read."""
    # pg_waldump reports the end of the WAL as an error, so only its last line shows that it has read everything.
    summary = '/^rmgr: Transaction.*desc: (COMMIT|PREPARE)/ { n++ } /^rmgr:/ { last = $0 } END { print n + 0, last }'
    command = f'pg_waldump "$@" | awk \'{summary}\''
    arguments = ('--path', str(data / 'pg_wal'), '--timeline', str(last.timeline), '--start', wal.lsn(start))
    commits, _, line = run('bash', '-c', command, 'bash', *arguments).partition(' ')
    return int(commits) if history.position_in(line) == last.position else None


def explain(data: Path, last: Record, source: WalSource, known_timeline: int) -> str:
    if last.system != source.system or last.timeline < known_timeline:
        # Patroni rejects the data of another cluster, and rewinds a member that an ordinary failover has left behind.
        return ''
    if not source.descends_from(last):
        return f"its timeline {last.timeline} is not in the leader's history"
    fork = source.ends[last.timeline]
    if last.position >= fork:
        if last.timeline == source.timeline:
            return f"its WAL continues after the leader's position {wal.lsn(fork)} on timeline {last.timeline}"
        if (commits := count_commits(data, last, fork)) != 0:
            amount = 'WAL' if commits is None else '1 commit' if commits == 1 else f'{commits} commits'
            return f'it has {amount} after {wal.lsn(fork)}, where the leader left timeline {last.timeline}'
    end = min(fork, last.position + RECORD_HEADER)
    equal = is_equal(data, last.timeline, source, end - COMPARED, end)
    if equal is None:
        return '' if known_timeline else f'the WAL before {wal.lsn(end)} was removed, so it cannot be compared'
    return '' if equal else f"its WAL before {wal.lsn(end)} differs from the leader's, although both are timeline {last.timeline}"


@contextlib.contextmanager
def compare(data: Path, leader: str) -> Iterator[tuple[Record, WalSource]]:
    """A streaming replica advances, so it is read before the leader."""
    found = history.read(data)
    if found['error']:
        raise Unreadable(found['error'])
    last = Record(found['system'], found['forks'], found['timeline'], found['position'])
    try:
        yield last, WalSource(leader, int(server.control(data)['Bytes per WAL segment']))
    except psycopg2.Error as error:
        raise Failure(f"could not read the leader's WAL: {describe(error)}") from None


def find(data: Path, leader: str, known_timeline: int) -> str:
    """Returns why the member may have commits that the leader lacks, or an empty string.

    The leader is a connection string. Witness.timeline_known_to describes the timeline.
    """
    try:
        with compare(data, leader) as (last, source):
            return explain(data, last, source, known_timeline)
    except Unreadable as error:
        return f'its data cannot be read ({error})'


def is_snapshot_of_primary(data: Path, leader: str) -> bool:
    """Whether the member crashed as a primary, although its timeline continues on the leader.

    Patroni's crash recovery would then write other records at the same positions, and pg_rewind could not detect that.
    """
    if history.is_standby(data):
        return False
    with contextlib.suppress(Unreadable), compare(data, leader) as (last, source):
        if server.control(data)[server.STATE] != 'shut down' and source.contains(last):
            fork = source.ends[last.timeline]
            in_one_segment = (fork - 1) // source.segment_size == last.position // source.segment_size
            return not (in_one_segment and is_equal(data, last.timeline, source, last.position, fork))
    return False
