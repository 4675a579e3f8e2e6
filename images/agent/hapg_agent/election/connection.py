"""A member's requests to etcd and to the leader's Patroni."""
import contextlib
import functools
import http.client
import json
import socket
import ssl
import struct
import urllib.parse
from concurrent.futures import as_completed
from pathlib import Path

from hapg_agent.common.system import TIME_SCALE, Json, background

TIMEOUT = 3 * TIME_SCALE
ESTABLISHED = '01'


@functools.cache
def tls(authority: str, certificate: str, key: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.load_verify_locations(authority)
    context.load_cert_chain(certificate, key)
    return context


def exchange(connection: http.client.HTTPConnection, method: str, path: str, body: Json | None = None) -> Json:
    """Closes the connection after an error, and raises only OSError."""
    try:
        connection.request(method, path, json.dumps(body).encode() if body else None)
        response = connection.getresponse()
        if response.status != 200:
            raise OSError(response.read().decode(errors='replace'))
        return json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        connection.close()
        raise OSError(error) from error


def connected_addresses(port: int) -> set[str]:
    """Patroni's own connections work even if Swarm's DNS does not."""
    sockets = [line.split() for line in Path('/proc/net/tcp').read_text().splitlines()[1:]]
    peers = [fields[2].split(':') for fields in sockets if fields[3] == ESTABLISHED]
    return {socket.inet_ntoa(struct.pack('=I', int(address, 16))) for address, number in peers if int(number, 16) == port}


class Connection:
    def __init__(self, settings: Json) -> None:
        """The settings are Patroni's section 'etcd3'."""
        self.host, port = settings['hosts'][0].split(':')
        self.port, self.tls = int(port), tls(settings['cacert'], settings['cert'], settings['key'])
        self.current: http.client.HTTPConnection | None = None

    def call(self, method: str, **request: object) -> Json:
        """A write goes to the etcd member that answered the last read."""
        if self.current and self.current.sock:
            try:
                return exchange(self.current, 'POST', f'/v3/{method}', request)
            except OSError:
                if method != 'kv/range':
                    raise
        if method != 'kv/range':
            raise OSError('the connection to etcd was closed')
        if addresses := connected_addresses(self.port):
            with contextlib.suppress(OSError):
                return self.read_any(addresses, request)
        return self.read_any(set(socket.gethostbyname_ex(self.host)[2]), request)

    def read_any(self, addresses: set[str], request: Json) -> Json:
        """Asks all etcd members at once, so that a failed one does not delay a failover."""
        for future in as_completed([background(self.read, address, request) for address in addresses]):
            if not future.exception():
                break
        self.current, response = future.result()
        return response

    def read(self, address: str, request: Json) -> tuple[http.client.HTTPConnection, Json]:
        connection = http.client.HTTPConnection(self.host, self.port)
        plain = socket.create_connection((address, self.port), TIMEOUT)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sock = self.tls.wrap_socket(plain, server_hostname=self.host)
        return connection, exchange(connection, 'POST', '/v3/kv/range', request)

    def serves(self, member: Json) -> bool:
        """Whether a member answers as a running leader. Its key in etcd can come from a restored volume."""
        url = urllib.parse.urlsplit(member.get('api_url', ''))
        try:
            with contextlib.closing(http.client.HTTPSConnection(url.netloc, timeout=TIMEOUT, context=self.tls)) as connection:
                status = exchange(connection, 'GET', url.path) if url.netloc else {}
        except OSError:
            return False
        return status.get('state') == 'running' and status.get('role') in ('primary', 'master', 'standby_leader')
