"""Asks a silent leader's postmaster, because the leader's election may have failed while PostgreSQL works.

Each attempt is a new connection, so no retransmission delays it. A healthy leader is not asked, because each attempt forks a process.
"""
import contextlib
import socket
import time

from hapg_agent.common.postmaster import SSL_REQUEST

# Seconds after which TCP would repeat an attempt to connect.
CONNECT_TIMEOUT = 1


class Probes:
    def __init__(self, port: int) -> None:
        self.port = port
        self.connecting: dict[socket.socket, float] = {}
        self.accepted: socket.socket | None = None

    @property
    def is_accepted(self) -> bool:
        """Whether the leader's kernel has accepted a connection on which the postmaster has not responded."""
        return self.accepted is not None

    def start(self, address: str) -> None:
        if not self.accepted:
            connection = socket.socket(socket.AF_INET, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
            self.connecting[connection] = time.monotonic()
            connection.connect_ex((address, self.port))

    def has_response(self) -> bool:
        for connection, start in list(self.connecting.items()):
            if self.send_request(connection):
                del self.connecting[connection]
                self.close()
                self.accepted = connection
                break
            if time.monotonic() > start + CONNECT_TIMEOUT:
                del self.connecting[connection]
                connection.close()
        return self.read_response()

    @staticmethod
    def send_request(connection: socket.socket) -> bool:
        with contextlib.suppress(OSError):
            return bool(connection.send(SSL_REQUEST))
        return False

    def read_response(self) -> bool:
        if not self.accepted:
            return False
        try:
            response = self.accepted.recv(1)
        except BlockingIOError:
            return False
        except OSError:
            response = b''
        self.close()
        return bool(response)

    def close(self) -> None:
        for connection in filter(None, [*self.connecting, self.accepted]):
            connection.close()
        self.connecting, self.accepted = {}, None
