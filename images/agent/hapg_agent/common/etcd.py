"""The client of etcd's JSON gateway. The gateway omits empty fields, and returns 64-bit numbers as strings."""
import base64
import contextlib
import http.client
import json
import socket
import ssl
import struct
from concurrent.futures import Future, as_completed
from pathlib import Path

from hapg_agent.common import https
from hapg_agent.common.system import TIME_SCALE, Failure, Json, Result, background

TIMEOUT = 3 * TIME_SCALE
# Seconds for which a read waits before it looks up the other members.
HEAD_START = 0.2
ESTABLISHED = '01'


class Unavailable(Failure):
    """No etcd member executed the request. A write may still have been applied."""


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decode(text: str) -> str:
    return base64.b64decode(text).decode(errors='replace')


def put(key: str, value: str) -> Json:
    return {'request_put': {'key': encode(key), 'value': encode(value)}}


class Client:
    """Sends a job's requests to the etcd members that it names."""

    def __init__(self, endpoints: list[str]) -> None:
        self.endpoints = list(endpoints)

    def call(self, method: str, timeout: float = 5, **request: object) -> Json:
        """Tries one member after the other. A rejection explains a failure better than another member's silence."""
        errors, rejections = [], set()
        for endpoint in list(self.endpoints):
            try:
                status, text = https.request('POST', f'{endpoint}/v3/{method}', json.dumps(request), timeout)
                if status == 200:
                    return json.loads(text)
                rejections.add(json.loads(text).get('message', text) if text.startswith('{') else f'status {status}: {text}')
            except OSError as error:
                errors.append(str(error))
            self.endpoints.append(self.endpoints.pop(0))
        raise Unavailable('; '.join(sorted(rejections)) or f"no etcd member responded ({'; '.join(errors)})")

    def get(self, key: str, timeout: float = 5) -> tuple[str, int]:
        """Returns the value and its revision. The value is empty if the key does not exist."""
        for entry in self.call('kv/range', timeout, key=encode(key)).get('kvs', []):
            return decode(entry.get('value', '')), int(entry['mod_revision'])
        return '', 0

    def snapshot(self) -> contextlib.AbstractContextManager[http.client.HTTPResponse]:
        """Streams the database of the first member. Each line of the response is one JSON message."""
        return https.stream('POST', f'{self.endpoints[0]}/v3/maintenance/snapshot', '{}', 25)


class Connection:
    """A member's lasting connection to whichever etcd member responds first. The host name resolves to all of them."""

    def __init__(self, host: str, port: int, context: ssl.SSLContext) -> None:
        self.host, self.port, self.context = host, port, context
        self.current: http.client.HTTPConnection | None = None

    def call(self, method: str, **request: object) -> Json:
        """A write goes to the etcd member that answered the last read."""
        if self.current and self.current.sock:
            # After a broken pipe, Python leaves the error in this thread's OpenSSL queue, and all later reads fail (python/cpython#148594).
            # A new TLS object empties the queue. The connection's own object does not, because another thread has created it.
            self.context.wrap_bio(ssl.MemoryBIO(), ssl.MemoryBIO())
            try:
                return exchange(self.current, method, request)
            except OSError:
                if method != 'kv/range':
                    raise
        if method != 'kv/range':
            raise OSError('the connection to etcd was closed')
        return self.read_any(request)

    def read_any(self, request: Json) -> Json:
        """Asks the members that have a connection from this container, and soon all others, so that a failed one delays no failover."""
        known = connected_addresses(self.port)
        attempts = [background(self.read, address, request) for address in known]
        with contextlib.suppress(OSError):
            self.current, response = first_result(attempts, HEAD_START)
            return response
        self.current, response = first_result([background(self.read_others, known, request), *attempts])
        return response

    def read_others(self, known: set[str], request: Json) -> tuple[http.client.HTTPConnection, Json]:
        addresses = set(socket.gethostbyname_ex(self.host)[2])
        return first_result([background(self.read, address, request) for address in addresses - known or addresses])

    def read(self, address: str, request: Json) -> tuple[http.client.HTTPConnection, Json]:
        connection = http.client.HTTPConnection(self.host, self.port)
        plain = socket.create_connection((address, self.port), TIMEOUT)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sock = self.context.wrap_socket(plain, server_hostname=self.host)
        return connection, exchange(connection, 'kv/range', request)


def first_result(attempts: list[Future[Result]], seconds: float | None = None) -> Result:
    """Raises the last error if all attempts fail."""
    error: BaseException | None = None
    for attempt in as_completed(attempts, seconds):
        if not (error := attempt.exception()):
            return attempt.result()
    raise error or OSError('no etcd member is known')


def exchange(connection: http.client.HTTPConnection, method: str, request: Json) -> Json:
    """Closes the connection after an error, and raises only OSError."""
    try:
        connection.request('POST', f'/v3/{method}', json.dumps(request).encode())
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
