"""Follows the read pools and the limits of single roles and databases, which deploy stores in Patroni's dynamic configuration.

pgbouncer.ini is a Swarm config, so an entry in that file could not be added without restarting the pooler.
"""
import contextlib
import json
import os
import socket
import time
from typing import NamedTuple

from hapg_agent.common import service, tls
from hapg_agent.pooler.follow_leader import ask_proxy, judge

# If this process restarts, it must not remove the entries that PgBouncer has.
SAVED = '/run/pgbouncer/pools.json'
PORT = 8008
# Seconds between two reads. Clients cannot use a read pool before the first read, so that is retried sooner.
INTERVAL, FIRST_INTERVAL = 2, 0.2


class Entries(NamedTuple):
    """The entries of the sections [databases] and [users]."""

    databases: dict[str, str]
    users: dict[str, str]


def ask_leader(domain: str) -> bytes | None:
    """Returns None if there is no leader."""
    if not (leader := judge(ask_proxy('show servers state primary'), None)):
        return None
    with (
        socket.create_connection((leader.address, PORT), 2) as plain,
        tls.client().wrap_socket(plain, server_hostname=f'{leader.member}.{domain}') as connection,
        connection.makefile('rb') as response,
    ):
        connection.sendall(b'GET /config HTTP/1.0\r\n\r\n')
        head, _, body = response.read().partition(b'\r\n\r\n')
    if head.split()[1:2] != [b'200']:
        raise OSError(f'{leader.member} has no dynamic configuration')
    return body


def parse(text: bytes) -> Entries:
    configuration = json.loads(text)
    return Entries(configuration.get('hapostgres_pool_databases', {}), configuration.get('hapostgres_pool_users', {}))


class Follower:
    """After a failed read, the entries remain unchanged."""

    def __init__(self, domain: str) -> None:
        self.domain = domain
        self.entries: Entries | None = None
        self.reported = ''
        with contextlib.suppress(FileNotFoundError), open(SAVED, 'rb') as file:
            self.entries = parse(file.read())

    def refresh(self) -> None:
        try:
            if (text := ask_leader(self.domain)) is not None and (entries := parse(text)) != self.entries:
                with open(f'{SAVED}.new', 'wb') as file:
                    file.write(text)
                os.replace(file.name, SAVED)
                self.entries = entries
            self.reported = ''
        except (OSError, ValueError) as error:
            if str(error) != self.reported:
                self.reported = str(error)
                service.log('share-connections', f'could not read the settings of the pools: {error}')

    def run(self) -> None:
        while True:
            time.sleep(INTERVAL if self.entries else FIRST_INTERVAL)
            self.refresh()
