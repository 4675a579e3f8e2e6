"""Looks up host names in the background, and remembers the last addresses of each host.

After a short network cut between hosts, Swarm's DNS may lack the names of each other's containers for up to a minute. If Docker Engine
hangs, its DNS does not respond at all. A leader without etcd demotes itself unless it reaches every member, and commits wait for replicas
that do not find it.
"""
import contextlib
import functools
import queue
import socket
import threading
import time
from urllib.parse import urlparse

DISCARD_PORT = 9
THREADS = 8
# If a lookup has taken this long, callers continue with the last addresses.
LOOKUP_SECONDS = 0.5

_last = {}
_lookups: dict[str, tuple[threading.Event, float]] = {}
_queue: queue.SimpleQueue[str] = queue.SimpleQueue()


@functools.cache
def start() -> None:
    """Starts the threads together with Patroni's own, because a running leader may be unable to start one."""
    for _ in range(THREADS):
        threading.Thread(target=work, daemon=True).start()


def work() -> None:
    while True:
        host = _queue.get()
        with contextlib.suppress(Exception):
            resolve(host)
        with contextlib.suppress(Exception):
            announce(host)
        _lookups.pop(host)[0].set()


def resolve(host: str) -> None:
    _last[host] = socket.getaddrinfo(host, DISCARD_PORT, 0, socket.SOCK_STREAM, socket.IPPROTO_TCP)


def refresh(host: str, wait: bool) -> None:
    """Requests a lookup, unless one is in progress."""
    new = threading.Event(), time.monotonic() + LOOKUP_SECONDS
    done, deadline = lookup = _lookups.setdefault(host, new)
    if lookup is new:
        _queue.put(host)
    if wait:
        done.wait(deadline - time.monotonic())


def find(host, port):
    """Looks a host up, as socket.getaddrinfo does for TCP. Like Patroni's own cache, it waits without a limit only for a new host."""
    if host in _last:
        refresh(host, wait=True)
    else:
        resolve(host)
    return [(*kind, (address[0], port, *address[2:])) for *kind, address in _last[host]]


def announce(host: str) -> None:
    """Sends an empty datagram to a host. To reply with "port unreachable", the host adds this container to its ARP cache.

    A stopping Docker Engine leaves the overlay networks before its containers exit. Other hosts then stop answering ARP requests for those
    containers, so only a peer with a cached entry can reply to them.
    """
    family, _, _, _, address = _last[host][0]
    with socket.socket(family, socket.SOCK_DGRAM) as sender:
        sender.sendto(b'', address)


def learn(members):
    """Looks up and contacts all members, and all hosts that were looked up before, which include the etcd members.

    If Docker Engine stops, the leader loses DNS and the etcd member of its host. It must then release its lock on an etcd member that it
    may never have used. Patroni calls this before it renews the lock, so it must neither wait nor fail.
    """
    hosts = set(_last)
    for member in members:
        with contextlib.suppress(Exception):
            hosts.add(urlparse(member.api_url).hostname)
    for host in filter(None, hosts):
        refresh(host, wait=False)


def add_last(member, connection):
    """Adds a member's last address to what PostgreSQL's programs connect with: libpq tries it where the name leads nowhere."""
    host = connection.get('host')
    # Those of another cluster have a list of hosts of their own.
    if not host or member.startswith('remote_member:'):
        return
    refresh(host, wait=True)
    if host in _last:
        connection.update(host=f'{host},{host}', hostaddr=f',{_last[host][0][4][0]}')
