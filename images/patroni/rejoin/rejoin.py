"""Lets a replica stream again after the leader has removed the WAL that the replica needs.

The missing WAL comes from the backup repository. If that is not possible, Patroni makes a new copy. A replica whose data is not part of
the leader's history is left unchanged.

Use: rejoin.py DATA_DIRECTORY
"""
import base64
import json
import os
import ssl
import sys
import urllib.request
from pathlib import Path

import psycopg2  # type: ignore[import]
from hapg_agent.common import server
from hapg_agent.common.system import SECRETS, Failure, Json, describe, run, secret
from hapg_agent.common.wal_source import TIMEOUT, Record, WalSource
from local_wal import LocalWal, Unavailable, last_record


def log(text: str) -> None:
    print(f'rejoin: {text}', file=sys.stderr, flush=True)


def call_patroni(path: str, body: bytes | None = None) -> bytes:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    tls.load_verify_locations(SECRETS / 'ca.crt')
    tls.load_cert_chain(SECRETS / 'internal-client.crt', SECRETS / 'internal-client.key')
    login = base64.b64encode(os.fsencode(f"patroni:{secret('restapi_password')}")).decode()
    request = urllib.request.Request(f'https://localhost:8008/{path}', body, {'Authorization': f'Basic {login}'})
    with urllib.request.urlopen(request, timeout=3 * TIMEOUT, context=tls) as response:
        return response.read()


def read_cluster() -> tuple[Json, Json | None]:
    """Returns Patroni's view of the cluster, and its running leader."""
    cluster = json.loads(call_patroni('cluster'))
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
    call_patroni('reinitialize', b'{}')


def main(data: Path) -> None:
    # The leader of a standby cluster gets its WAL from another cluster.
    if json.loads(call_patroni('patroni'))['role'] != 'replica' or not read_cluster()[1]:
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


if __name__ == '__main__':
    try:
        main(Path(sys.argv[1]))
    except psycopg2.OperationalError:
        # PostgreSQL logs why its own connection to the same server fails.
        sys.exit(1)
    except (Failure, OSError, psycopg2.Error) as failure:
        log(f'taking no action: {describe(failure)}')
        sys.exit(1)
