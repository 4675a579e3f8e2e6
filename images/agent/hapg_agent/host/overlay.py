"""Tests overlay networks from this host, with DNS lookups and with ICMP echo requests, which the kernel of any container answers."""
import contextlib
import socket
import time

from hapg_agent import network
from hapg_agent.common.system import TIME_SCALE, Json, in_parallel, wait_until, within

# The size of the IP header, and the smallest packet that every network must carry.
HEADER = 20
SMALL = 68
# From linux/in.h.
IP_MTU = 14
# Seconds in which the other hosts learn the address of this new container.
PATIENCE = 5 * TIME_SCALE


def echo(address: str) -> socket.socket:
    connection = socket.socket(socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_ICMP)
    connection.settimeout(0.3 * TIME_SCALE)
    connection.connect((address, 0))
    return connection


def returns(address: str, size: int) -> bool:
    with echo(address) as connection, contextlib.suppress(OSError):
        connection.send(b'\x08'.ljust(size - HEADER, b'\0'))
        return bool(connection.recv(1))
    return False


def resolves(name: str, address: str, deadline: float) -> bool | None:
    """Returns None if every lookup times out. The name of a service with several tasks still resolves if one of their addresses is missing.

    A prompt EAI_AGAIN counts as a missing name: Docker forwards only the names that it lacks, and returns SERVFAIL if that fails.
    """
    known: bool | None = None

    def look_up() -> bool | None:
        nonlocal known
        with contextlib.suppress(TimeoutError):
            known = address in within(2, lambda: network.addresses(name))
        return known

    wait_until(look_up, deadline - time.monotonic(), 0.5)
    return known


def measure(address: str) -> tuple[int, int]:
    """Returns the MTU, and the size of the largest packet that returns or 0."""
    with echo(address) as connection:
        mtu = connection.getsockopt(socket.IPPROTO_IP, IP_MTU)
    if not wait_until(lambda: returns(address, SMALL), PATIENCE):
        return mtu, 0
    low, high = mtu if wait_until(lambda: returns(address, mtu), 2 * TIME_SCALE) else SMALL, mtu
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (middle, high) if returns(address, middle) or returns(address, middle) else (low, middle)
    return mtu, low


def probe(names: dict[str, str], pinged: list[str]) -> Json:
    """Looks up the DNS name of each address. The sizes are 0 for an address that is not pinged."""
    deadline = time.monotonic() + PATIENCE

    def check(address: str) -> Json:
        mtu, largest = measure(address) if address in pinged else (0, 0)
        return {'mtu': mtu, 'largest': largest, 'known': resolves(names[address], address, deadline)}

    return dict(zip(names, in_parallel(check, names, 32)))
