"""Looks up names and tests ports on the cluster's networks."""
import contextlib
import socket

from hapg_agent.common import tls
from hapg_agent.common.system import TIME_SCALE, within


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
            with tls.foreign_client(None).wrap_socket(connection) as encrypted:
                encrypted.sendall(b'GET /cluster HTTP/1.0\r\n\r\n')
                return encrypted.recv(4) == b'HTTP'
        return False

    return list(filter(answers, postgres + https))
