"""Prints pgbouncer.ini with the settings that forward a cancel request to the pooler that has the session.

One name resolves to all poolers. Npgsql and JDBC resolve it again for a cancel request, which can therefore reach another pooler.
A task's address is not known in advance, so every address of the subnet is a peer. A peer's ID is its offset in the subnet.

Usage: python3 -m hapg_agent.pooler.cancel_peers CONFIGURATION
"""
import socket
import sys
from ipaddress import IPv4Address, IPv4Interface, IPv4Network

# PgBouncer's peer_id has 14 bits.
MAX_ADDRESSES = 1 << 14


def overlay_subnets() -> list[IPv4Network]:
    """Omits the interface of the default route, which is local to the host."""
    def address(field: str) -> IPv4Address:
        return IPv4Address(int(field, 16).to_bytes(4, sys.byteorder))

    with open('/proc/net/route') as file:
        rows = [line.split() for line in file][1:]
    routes = [(row[0], IPv4Network(f'{address(row[1])}/{address(row[7])}')) for row in rows]
    local = {interface for interface, subnet in routes if subnet.prefixlen == 0}
    return [subnet for interface, subnet in routes if interface not in local]


def own_interface(subnet: IPv4Network) -> IPv4Interface:
    # Connecting a UDP socket selects the source address, and sends nothing.
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.connect((str(subnet[1]), 6432))
        return IPv4Interface((probe.getsockname()[0], subnet.prefixlen))


def with_peers(configuration: str, own: IPv4Interface) -> str:
    """The configuration ends with the section [pgbouncer]. A second section of that name would reset its settings."""
    first = int(own.network.network_address)
    peers = [f'{int(peer) - first} = host={peer} port=6432 pool_size=2' for peer in own.network.hosts()]
    return '\n'.join(['[peers]', *peers, configuration, f'peer_id = {int(own.ip) - first}'])


def main(path: str) -> None:
    with open(path) as file:
        configuration = file.read()
    # All poolers have the same subnets, so they select the same one.
    subnets = sorted(overlay_subnets(), key=lambda subnet: (subnet.num_addresses, subnet))
    if subnets and subnets[0].num_addresses <= MAX_ADDRESSES:
        configuration = with_peers(configuration, own_interface(subnets[0]))
    print(configuration)


if __name__ == '__main__':
    main(sys.argv[1])
