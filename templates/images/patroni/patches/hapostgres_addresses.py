"""The last address of every host that Patroni looked up, for when there is none.

After a short network cut between hosts, Swarm's DNS may lack the names of each other's containers for up to a minute. A leader without etcd gives up its role unless it reaches every member, and commits wait for replicas that do not find it.
"""
import contextlib
import socket
import threading
from urllib.parse import urlparse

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


def learn(members):
    """Looks all members up while they are there: a leader that asks none of them would know no last address when it has to follow one.

    Beside the caller, who renews a lock: an engine that hangs answers no lookup.
    """
    def look_up():
        with _learning:
            for member in filter(lambda m: m.api_url, members):
                with contextlib.suppress(socket.gaierror):
                    find(urlparse(member.api_url).hostname, None)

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
