"""Compares a member's WAL with the leader's. Patroni compares only timeline numbers, and rewinds whatever the leader lacks."""
import urllib.parse
from pathlib import Path

import psycopg2  # type: ignore[import]
from hapg_agent.common import history, server, sql
from hapg_agent.common.system import Failure, Json, describe, run, secret
from hapg_agent.common.wal_source import RECORD_HEADER, Record, WalSource
from psycopg2.extensions import make_dsn  # type: ignore[import]

# The compared bytes include the checksums of the last records.
COMPARED = 1024


def conninfo(leader: Json, login: Json) -> str:
    """The arguments are the leader's key in etcd and Patroni's settings for the replication user."""
    url = urllib.parse.urlsplit(leader['conn_url'])
    options = {name: value for name, value in login.items() if name != 'username'}
    return make_dsn(host=url.hostname, port=url.port, user=login['username'], password=secret('replication_password'), **options)


def read_before(data: Path, timeline: int, end: int, segment_size: int) -> bytes:
    """Returns the member's WAL that precedes a position, within one segment. It is empty if that segment was removed."""
    segment, last = divmod(end - 1, segment_size)
    file = data / 'pg_wal' / history.file_name(timeline, segment, segment_size)
    if not file.exists():
        return b''
    with file.open('rb') as wal:
        wal.seek(max(0, last + 1 - COMPARED))
        return wal.read(last + 1 - wal.tell())


def count_commits(data: Path, last: Record, start: int) -> int | None:
    """Returns None if the WAL between the position and the last record cannot be read."""
    # pg_waldump reports the end of the WAL as an error, so only its last line shows that it has read everything.
    summary = '/^rmgr: Transaction.*desc: (COMMIT|PREPARE)/ { n++ } /^rmgr:/ { last = $0 } END { print n + 0, last }'
    command = f'pg_waldump "$@" | awk \'{summary}\''
    arguments = ('--path', str(data / 'pg_wal'), '--timeline', str(last.timeline), '--start', sql.lsn(start))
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
            return f"its WAL continues after the leader's position {sql.lsn(fork)} on timeline {last.timeline}"
        if (commits := count_commits(data, last, fork)) != 0:
            amount = 'WAL' if commits is None else '1 commit' if commits == 1 else f'{commits} commits'
            return f'it has {amount} after {sql.lsn(fork)}, where the leader left timeline {last.timeline}'
    end = min(fork, last.position + RECORD_HEADER)
    own = read_before(data, last.timeline, end, source.segment_size)
    theirs = source.read(end - len(own), len(own)) if own else None
    if theirs is None:
        return '' if known_timeline else f'the WAL before {sql.lsn(end)} was removed, so it cannot be compared'
    return '' if own == theirs else f"its WAL before {sql.lsn(end)} differs from the leader's, although both are timeline {last.timeline}"


def find(data: Path, leader: str, known_timeline: int) -> str:
    """Returns why the member may have commits that the leader lacks, or an empty string.

    The leader is a connection string. Witness.timeline_known_to describes the timeline.
    """
    # A streaming replica advances, so it is read before the leader.
    found = history.read(data)
    if found['error']:
        return f"its data cannot be read ({found['error']})"
    last = Record(found['system'], found['forks'], found['timeline'], found['position'])
    try:
        return explain(data, last, WalSource(leader, int(server.control(data)['Bytes per WAL segment'])), known_timeline)
    except psycopg2.Error as error:
        raise Failure(f"could not read the leader's WAL: {describe(error)}") from None
