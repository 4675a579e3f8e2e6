"""Measures how long the leader and its replicas have not heard from each other.

Each replica sends a datagram to the address from which it streams. The holder of the leader lock replies with the lock's revision. A
replica therefore watches only a leader that it has heard, and only that lock.
"""
import contextlib
import dataclasses
import math
import select
import socket
import time

from hapg_agent.common import etcd
from hapg_agent.election.probes import Probes

INTERVAL = 0.1
# After this many seconds of silence, a replica also asks the postmaster.
SUSPICION = 0.25
# Seconds between two lookups of the address from which the replica streams.
LOOKUP = 1
# The factors for the timeout if the leader's kernel accepts connections, and if it has closed the replication connection.
OVERLOADED, KILLED = 2, 0.2
# The first character of a datagram. A request continues with the replica's name if the replica hears the leader.
REQUEST, REPLY = '?', '!'


@dataclasses.dataclass
class Leader:
    """A replica's view of the leader."""
    lock: str
    address: str
    heard_at: float
    has_hung_up: bool = False


@dataclasses.dataclass
class Lock:
    """The lock that this member holds, and when each replica last reported that it hears this member."""
    revision: str
    heard_at: dict[str, float] = dataclasses.field(default_factory=dict)


class Pulse:
    def __init__(self, name: str, host: str, port: int) -> None:
        """The datagrams use the same address and port number as PostgreSQL."""
        self.name, self.port, self.probes = name, port, Probes(port)
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self.socket.bind((host, port))
        # This clock omits the time for which the process was not running, because it could not have heard anything.
        self.clock = 0.0
        self.leader: Leader | None = None
        self.lock: Lock | None = None
        self.members: list[str] = []
        self.sources: set[str] = set()
        self.looked_at = self.streamed_at = -math.inf

    def overdue(self, timeout: float) -> float:
        """Returns the leader's silence as a fraction of the time that it is allowed."""
        if not (leader := self.leader):
            return 0
        factor = OVERLOADED if self.probes.is_accepted else KILLED if leader.has_hung_up else 1
        return (self.clock - leader.heard_at) / (timeout * factor)

    def solitude(self) -> float:
        """Returns for how many seconds no replica has heard this leader."""
        return self.clock - max(lock.heard_at.copy().values(), default=self.clock) if (lock := self.lock) else 0

    def step(self) -> None:
        """Takes one interval."""
        start = time.monotonic()
        if not self.lock:
            self.ask()
        while (remaining := start + INTERVAL - time.monotonic()) > 0:
            if select.select([self.socket], [], [], remaining)[0]:
                self.receive()
        self.receive()
        if self.probes.has_response() and (leader := self.leader):
            leader.heard_at, leader.has_hung_up = self.clock, False
        self.clock += min(time.monotonic() - start, 2 * INTERVAL)

    def ask(self) -> None:
        if self.clock >= self.looked_at + LOOKUP:
            self.looked_at = self.clock
            if connected := etcd.connected_addresses(self.port):
                self.sources, self.streamed_at = connected, self.clock
        leader = self.leader
        is_silent = leader is not None and self.clock - leader.heard_at > SUSPICION
        if leader and is_silent:
            self.probes.start(leader.address)
            # A later end of the connection can be a timeout of the WAL receiver.
            if self.clock - leader.heard_at < 3 * SUSPICION and self.streamed_at > leader.heard_at - 2 * LOOKUP:
                leader.has_hung_up = leader.address not in etcd.connected_addresses(self.port)
        else:
            self.probes.close()
        for address in self.sources:
            self.send(REQUEST + (self.name if leader and not is_silent else ''), (address, self.port))

    def send(self, text: str, address: tuple[str, int]) -> None:
        with contextlib.suppress(OSError):
            self.socket.sendto(text.encode(), address)

    def receive(self) -> None:
        with contextlib.suppress(BlockingIOError):
            data, sender = self.socket.recvfrom(256)
            text = data.decode(errors='replace')
            kind, value = text[:1], text[1:]
            if kind == REQUEST and (lock := self.lock):
                if value in self.members:
                    lock.heard_at[value] = self.clock
                self.send(REPLY + lock.revision, sender)
            elif kind == REPLY and sender[0] in self.sources and value.isdecimal():
                self.leader = Leader(value, sender[0], self.clock)
