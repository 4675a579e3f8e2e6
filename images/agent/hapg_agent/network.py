"""Requests over the cluster's networks."""
import contextlib
import functools
import http.client
import socket
import ssl
import urllib.parse
from collections.abc import Iterator

from hapg_agent.common.system import SECRETS, TIME_SCALE, describe, within


class Unreachable(OSError):
    """The connection failed, so the request was not sent."""


@functools.cache
def tls() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.load_verify_locations(SECRETS / 'ca.crt')
    context.load_cert_chain(SECRETS / 'internal-client.crt', SECRETS / 'internal-client.key')
    return context


def keep_alive(connection: socket.socket) -> None:
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT):
        connection.setsockopt(socket.IPPROTO_TCP, option, 5)


@contextlib.contextmanager
def stream(method: str, url: str, body: str, timeout: float | None, **headers: str) -> Iterator[http.client.HTTPResponse]:
    """Raises only OSError."""
    parts = urllib.parse.urlsplit(url)
    with contextlib.closing(http.client.HTTPSConnection(parts.netloc, timeout=5 * TIME_SCALE, context=tls())) as connection:
        try:
            # A socket's timeout does not cover the name lookup.
            within(min(timeout or 5, 5), connection.connect)
        except OSError as error:
            raise Unreachable(f'could not connect to {parts.netloc}: {describe(error)}') from error
        keep_alive(connection.sock)
        connection.sock.settimeout(timeout and timeout * TIME_SCALE)
        try:
            connection.request(method, url.partition(parts.netloc)[2], body.encode() or None, headers)
            yield connection.getresponse()
        except (OSError, http.client.HTTPException) as error:
            raise OSError(f'the request to {parts.netloc} failed: {describe(error)}') from error


def request(method: str, url: str, body: str = '', timeout: float | None = 5, **headers: str) -> tuple[int, str]:
    with stream(method, url, body, timeout, **headers) as response:
        return response.status, response.read().decode(errors='replace').strip()


def connection_error(host: str, port: int, timeout: float = 5) -> OSError | None:
    try:
        return within(timeout, lambda: socket.create_connection((host, port), timeout * TIME_SCALE).close())
    except OSError as error:
        return error


def refuses(host: str, port: int) -> bool:
    return isinstance(connection_error(host, port), ConnectionRefusedError)


def addresses(name: str) -> list[str]:
    """Swarm's DNS forwards the name of a service without healthy tasks, so that any lookup error can result."""
    try:
        return sorted(set(socket.gethostbyname_ex(name)[2]))
    except socket.gaierror:
        return []


def answering_ports(postgres: list[str], https: list[str]) -> list[str]:
    """Returns each ADDRESS:PORT that answers in its protocol. A proxy without a server accepts the connection, but does not answer."""
    def answers(endpoint: str) -> bool:
        address, _, port = endpoint.rpartition(':')
        with contextlib.suppress(OSError), socket.create_connection((address, int(port)), 8 * TIME_SCALE) as connection:
            if endpoint in postgres:
                # An SSLRequest message.
                connection.sendall(bytes.fromhex('0000000804d2162f'))
                return connection.recv(1) in (b'S', b'N')
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            with context.wrap_socket(connection) as encrypted:
                encrypted.sendall(b'GET /cluster HTTP/1.0\r\n\r\n')
                return encrypted.recv(4) == b'HTTP'
        return False

    return list(filter(answers, postgres + https))
