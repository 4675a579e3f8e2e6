"""HTTPS requests within the cluster."""
import base64
import contextlib
import http.client
import os
import socket
import ssl
import urllib.parse
from collections.abc import Iterator

from hapg_agent.common import tls
from hapg_agent.common.system import TIME_SCALE, describe, secret, within

Headers = dict[str, str]


class Unreachable(OSError):
    """The connection failed, so the request was not sent."""


def basic_login(user: str, password: str) -> Headers:
    """The password is the name of a secret."""
    return {'Authorization': f"Basic {base64.b64encode(os.fsencode(f'{user}:{secret(password)}')).decode()}"}


def keep_alive(connection: socket.socket) -> None:
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT):
        connection.setsockopt(socket.IPPROTO_TCP, option, 5)


def connect(connection: http.client.HTTPSConnection, seconds: float) -> None:
    """A socket's timeout does not cover the name lookup. A local request needs no thread, so it works at the limit of processes."""
    if connection.host == 'localhost':
        connection.connect()
    else:
        within(seconds, connection.connect)


@contextlib.contextmanager
def stream(
    method: str, url: str, body: str, timeout: float | None, headers: Headers | None = None, context: ssl.SSLContext | None = None,
) -> Iterator[http.client.HTTPResponse]:
    """Raises only OSError. By default, the request presents the internal client certificate."""
    parts = urllib.parse.urlsplit(url)
    connection = http.client.HTTPSConnection(parts.netloc, timeout=5 * TIME_SCALE, context=context or tls.internal_client())
    with contextlib.closing(connection):
        try:
            connect(connection, min(timeout or 5, 5))
        except OSError as error:
            raise Unreachable(f'could not connect to {parts.netloc}: {describe(error)}') from error
        keep_alive(connection.sock)
        connection.sock.settimeout(timeout and timeout * TIME_SCALE)
        try:
            connection.request(method, url.partition(parts.netloc)[2], body.encode() or None, headers or {})
            yield connection.getresponse()
        except (OSError, http.client.HTTPException) as error:
            raise OSError(f'the request to {parts.netloc} failed: {describe(error)}') from error


def request(
    method: str, url: str, body: str = '', timeout: float | None = 5, headers: Headers | None = None, context: ssl.SSLContext | None = None,
) -> tuple[int, str]:
    with stream(method, url, body, timeout, headers, context) as response:
        return response.status, response.read().decode(errors='replace').strip()
