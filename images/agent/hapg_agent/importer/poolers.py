"""Tells the poolers where the imported databases are. Each pooler keeps a connection open, and echoes a word when it has obeyed it."""
import socket
import threading

from hapg_agent.common.system import Failure, in_parallel
from hapg_agent.importer.settings import log

DRAIN_SECONDS = 5


class Poolers:
    def __init__(self) -> None:
        self._connections: list[socket.socket] = []
        self._word = ''
        self._lock = threading.Lock()

    def add(self, connection: socket.socket) -> None:
        with self._lock:
            if not self._word or self._tell(connection):
                self._connections.append(connection)

    def pause(self) -> None:
        if self._broadcast('pause'):
            raise Failure(f'a pooler could not pause within {DRAIN_SECONDS} s, probably because of a long-running transaction')

    def route(self, server: str) -> None:
        if server != self._word and self._broadcast(server):
            log(f'a pooler did not confirm the route to the {server}')

    def _broadcast(self, word: str) -> bool:
        """Returns whether a pooler timed out. A pooler that is disconnected resumes its clients, and connects again."""
        with self._lock:
            self._word = word
            replies = in_parallel(self._tell, self._connections, workers=64)
            self._connections = [connection for connection, reply in zip(self._connections, replies) if reply]
            return False in replies

    def _tell(self, connection: socket.socket) -> bool | None:
        """Returns false after a timeout, and None if the pooler is gone."""
        reply = None
        try:
            connection.settimeout(DRAIN_SECONDS)
            connection.sendall(self._word.encode())
            if connection.recv(64) == self._word.encode():
                return True
        except TimeoutError:
            reply = False
        except OSError as error:
            log(f'a pooler has disconnected: {error}')
        connection.close()
        return reply
