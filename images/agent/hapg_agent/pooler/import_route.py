"""Asks the import service whether the imported databases are still at their source. See importer/poolers.py."""
import contextlib
import select
import socket
import threading
import time
from typing import NamedTuple

from hapg_agent.common import tls
from hapg_agent.pooler.console import Session

PORT = 8441
# Seconds without the service, after which the route returns to the leader. Until the cutover, the leader rejects these clients.
PATIENCE = 60


class Route(NamedTuple):
    # The address of the relay to the source; None for the leader.
    relay: str | None = None
    paused: bool = False


class ImportRoute(threading.Thread):
    """follow-leader reads 'wanted', and sets 'applied' when PgBouncer uses that route."""

    def __init__(self, name: str) -> None:
        super().__init__(daemon=True)
        self.host = name
        self.wanted = self.applied = Route()
        self.changed = threading.Event()

    def run(self) -> None:
        seen = time.monotonic()
        while True:
            # The service exists only during an import.
            with contextlib.suppress(OSError):
                with tls.client().wrap_socket(socket.create_connection((self.host, PORT), 3), server_hostname=self.host) as service:
                    try:
                        self._obey(service)
                    finally:
                        seen = time.monotonic()
            self.wanted = Route(self.wanted.relay if time.monotonic() - seen < PATIENCE else None)
            time.sleep(1)

    def _obey(self, service: socket.socket) -> None:
        service.settimeout(None)
        service.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT:
            service.setsockopt(socket.IPPROTO_TCP, option, 3)
        while word := service.recv(64):
            paused = word == b'pause'
            self.wanted = Route(self.wanted.relay if paused else service.getpeername()[0] if word == b'source' else None, paused)
            self.changed.set()
            while self.applied != self.wanted or (paused and self._is_busy()):
                # The service closes the connection if it gives up.
                if select.select([service], [], [], 0.01)[0]:
                    return
            service.sendall(word)

    def _is_busy(self) -> bool:
        """A session keeps its server connection, so only transactions are waited for."""
        with Session() as console:
            imported = [row['name'] for row in console.run('SHOW DATABASES') if row['host'] == self.host]
            pools = [pool for pool in console.run('SHOW POOLS') if pool['database'] in imported]
        return any(int(pool['sv_login']) or (int(pool['sv_active']) and pool['pool_mode'] != 'session') for pool in pools)
