"""The last address of every host that Patroni looked up, for when there is none.

After a short network cut between hosts, Swarm's DNS may lack the names of each other's containers for up to a minute. A leader without etcd gives up its role unless it reaches every member, and commits wait for replicas that do not find it.
"""
import contextlib
import socket
import threading
from urllib.parse import urlparse

DISCARD_PORT = 9

_last = {}
_learning = threading.Lock()


def find(host, port):
    """Looks a host up, as socket.getaddrinfo does for TCP."""
    try:
        found = socket.getaddrinfo(host, port, 0, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    except socket.gaierror:
        if host not in _last:
            raise
        return socket.getaddrinfo(_last[host], port, 0, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    _last[host] = found[0][4][0]
    return found


def announce(host: str) -> None:
    """Sends an empty datagram to a host. To reply with "port unreachable", the host adds this container to its ARP cache.

    A stopping Docker Engine leaves the overlay networks before its containers exit. Other hosts then stop answering ARP requests for those
    containers, so only a peer with a cached entry can reply to them.
    """
    family, _, _, _, address = find(host, DISCARD_PORT)[0]
    with socket.socket(family, socket.SOCK_DGRAM) as sender:
        sender.sendto(b'', address)


def learn(members):
    """Looks up and contacts all members, and all hosts that were looked up before, which include the etcd members.

    If Docker Engine stops, the leader loses DNS and the etcd member of its host. It must then release its lock on an etcd member that it
    may never have used. The lookups run in a thread, because a hung engine must not delay the renewal of the lock.
    """
    def look_up():
        with _learning:
            for host in dict.fromkeys([*(urlparse(m.api_url).hostname for m in members if m.api_url), *_last]):
                with contextlib.suppress(OSError):
                    announce(host)

    if not _learning.locked():
        threading.Thread(target=look_up, daemon=True).start()


def add_last(member, connection):
    """Adds a member's last address to what PostgreSQL's programs connect with: libpq tries it where the name leads nowhere."""
    host = connection.get('host')
    # Those of another cluster have a list of hosts of their own.
    if not host or member.startswith('remote_member:'):
        return
    try:
        address = find(host, connection.get('port'))[0][4][0]
    except socket.gaierror:
        return
    connection.update(host=f'{host},{host}', hostaddr=f',{address}')
