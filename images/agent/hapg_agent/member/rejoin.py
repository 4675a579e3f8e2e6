"""Lets a replica stream again after the leader has removed the WAL that the replica needs.

The missing WAL comes from the backup repository. If that is not possible, Patroni makes a new copy. A replica whose data is not part of
the leader's history is left unchanged.
"""
import os
import time
from pathlib import Path

from hapg_agent.common import history, patroni, server, service
from hapg_agent.common.session import Error, OperationalError
from hapg_agent.common.system import Failure, Json, describe, run
from hapg_agent.common.wal_source import Record, WalSource
from hapg_agent.member.local_wal import LocalWal, Unavailable, last_record, process_titles

# Seconds between two checks whether the replica streams, and the number of failed checks that are normal during a failover.
INTERVAL = 5
TOLERATED = 2
PATRONI = patroni.Api()
TIMEOUT = 30


def log(text: str) -> None:
    service.log('rejoin', text)


def read_cluster() -> tuple[Json, Json | None]:
    """Returns Patroni's view of the cluster, and its running leader."""
    cluster = PATRONI.get('/cluster', TIMEOUT)
    leaders = (m for m in cluster['members'] if m['role'] in ('leader', 'standby_leader'))
    return cluster, next((m for m in leaders if m.get('state') in ('running', 'streaming', 'in archive recovery')), None)


def open_source(data: Path) -> WalSource:
    conninfo = run('postgres', '-D', data, '-C', 'primary_conninfo').strip()
    return WalSource(conninfo, int(server.control(data)['Bytes per WAL segment']))


def require_contained(data: Path, source: WalSource) -> Record:
    """Returns the replica's last record."""
    record = last_record(data)
    if not source.contains(record):
        raise Failure("this replica's WAL is not part of the leader's history, so the leader may lack its data")
    return record


def copy(data: Path, reason: str) -> None:
    # The leader can have changed while the repository was retried.
    source = open_source(data)
    require_contained(data, source)
    cluster, leader = read_cluster()
    if cluster.get('pause'):
        raise Failure(f'{reason}, but maintenance mode prevents a new copy')
    if not leader or leader.get('timeline') != source.timeline:
        raise Failure(f'{reason}, but no leader is running on timeline {source.timeline}')
    log(f'{reason}. Replacing the data of this replica with a new copy')
    status, text = PATRONI.send('POST', '/reinitialize', '{}', TIMEOUT)
    if status != 200:
        raise Failure(f'Patroni rejected the new copy with status {status}: {text}')


def rejoin(data: Path) -> None:
    # The leader of a standby cluster gets its WAL from another cluster.
    if PATRONI.get('/patroni', TIMEOUT)['role'] != 'replica' or not read_cluster()[1]:
        return
    source = open_source(data)
    wal = LocalWal(data, source)
    last = wal.last_segment()
    if source.has(last) or (wal.is_complete(last) and source.has(last + 1)):
        return
    record = require_contained(data, source)
    if not os.environ['PGBACKREST_STANZA']:
        copy(data, f'the leader has removed WAL segment {source.file_name(last)}, and the cluster has no backup repository')
        return
    missing = range(last, source.oldest_segment(last + 1))
    log(f'fetching WAL from the repository: {len(missing)} segments, starting with {source.file_name(last)}')
    try:
        wal.fetch(missing, record)
    except Unavailable as error:
        copy(data, str(error))


def attempt(data: Path) -> None:
    try:
        rejoin(data)
    except OperationalError:
        # PostgreSQL logs why its own connection to the same server fails.
        pass
    except (Failure, OSError, Error) as failure:
        log(f'taking no action: {describe(failure)}')


def watch(data: Path) -> None:
    """Attempts a rejoin while this member is a replica that does not stream."""
    def receivers() -> set[str]:
        return set(process_titles('walreceiver')) if history.is_standby(data) else set()

    # The entrypoint has already waited for two intervals.
    previous, failures = receivers(), TOLERATED
    while True:
        time.sleep(INTERVAL)
        current = receivers()
        # A WAL receiver that fails is replaced by a new process.
        is_stuck = history.is_standby(data) and (data / 'postmaster.pid').exists() and not current & previous
        previous, failures = current, failures + 1 if is_stuck else 0
        if failures > TOLERATED:
            attempt(data)
