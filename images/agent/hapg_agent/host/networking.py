"""Reads the addresses, routes and packet filter of the host whose network this job uses."""
import contextlib
import fcntl
import ipaddress
import re
import socket
import struct
from pathlib import Path

from hapg_agent.common import disk
from hapg_agent.common.system import Failure, Json, execute
from hapg_agent.host import engine

# From linux/sockios.h.
SIOCGIFADDR = 0x8915
SIOCGIFMTU = 0x8921
DEFAULT_MTU = 1500
# A shorter prefix is a default route, or a part of one that a VPN has split.
SHORTEST_PREFIX = 8
DOCKER_RULES = r'^-A PREROUTING .*-j DOCKER$', r'^-A FORWARD .*-j DOCKER'
# The program's status if chroot cannot find it.
NOT_FOUND = 127


def interface(name: str, command: int) -> bytes:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as control:
        return fcntl.ioctl(control, command, struct.pack('40s', name.encode()))


def mtu_of(name: str) -> int:
    return struct.unpack_from('i', interface(name, SIOCGIFMTU), 16)[0]


def mtus() -> dict[str, int]:
    """Returns the MTU of each interface by its primary IPv4 address."""
    found = {}
    for _, name in socket.if_nameindex():
        # The interface may have no address, or may have been removed with its container.
        with contextlib.suppress(OSError):
            found[socket.inet_ntoa(interface(name, SIOCGIFADDR)[20:24])] = mtu_of(name)
    return found


def default_route_mtu() -> int | None:
    """Returns the MTU of the interface of the preferred IPv4 default route, or None if there is no such interface."""
    rows = [line.split() for line in disk.read(Path('/proc/net/route')).splitlines()[1:]]
    defaults = [(int(metric), name) for name, _, _, _, _, _, metric, mask, *_ in rows if int(mask, 16) == 0]
    with contextlib.suppress(OSError):
        return mtu_of(min(defaults)[1]) if defaults else None
    return None


def gateway_mtu() -> int | None:
    """Returns the MTU that containers get in docker_gwbridge, or None if it cannot be read. The bridge device may have another MTU."""
    with contextlib.suppress(OSError, Failure, ValueError):
        # If the network does not exist, Docker creates it with the default when a container needs it.
        options = (engine.call('GET', '/networks/docker_gwbridge') or {}).get('Options') or {}
        return int(options.get('com.docker.network.driver.mtu', 0)) or DEFAULT_MTU
    return None


def routes() -> set[tuple[str, int, str]]:
    """Returns the address, prefix length and type of each IPv4 route. Unlike /proc/net/route, this file has all routing tables."""
    return {
        (address, int(length), kind)
        for address, entries in re.findall(r'\|-- (\S+)\n((?: +/.*\n)+)', Path('/proc/net/fib_trie').read_text())
        for length, kind in re.findall(r'/(\d+) \S+ (LOCAL|UNICAST)', entries) if int(length) >= SHORTEST_PREFIX
    }


def host_program(*command: str) -> tuple[int, str, str]:
    """The images have no firewall tools, and only those of the host are certain to understand its rules."""
    return execute('chroot', '/host', *command, timeout=20)


def docker_manages_rules() -> bool:
    if not (pid := disk.read(engine.on_host('/run/docker.pid')).strip()):
        return False
    settings = disk.read(engine.on_host(f'/proc/{pid}/cmdline'))
    for file in re.findall(r'--config-file[=\0]([^\0]+)', settings) or ['/etc/docker/daemon.json']:
        settings += disk.read(engine.on_host(file))
    return not re.search(r'iptables\W+(false|0)|firewall-backend\W+nftables', settings)


def has_docker_rules() -> bool | None:
    """Returns None if the rules cannot be read, or if Docker is not known to create them."""
    with contextlib.suppress(OSError, Failure):
        if not docker_manages_rules():
            return None
        statuses = set()
        for program in 'iptables-save', 'iptables-nft-save', 'iptables-legacy-save':
            status, rules, errors = host_program(program)
            if all(re.search(rule, rules, re.MULTILINE) for rule in DOCKER_RULES):
                return True
            statuses.add(1 if 'incompatible' in rules + errors else status)
        if statuses - {NOT_FOUND} == {0}:
            return False
    return None


def restricted_ports() -> list[int] | None:
    """Returns the ports that the firewall of docs/networking.md covers, or None if it cannot be read."""
    with contextlib.suppress(OSError, Failure):
        status, rules, errors = host_program('nft', 'list', 'table', 'inet', 'hapostgres')
        if status == 0 or 'No such file or directory' in errors:
            return [int(port) for ports in re.findall(r'(?m)dport ([{\d, }]+) .*drop$', rules) for port in re.findall(r'\d+', ports)]
    return None


def read() -> Json:
    known = sorted(routes())
    addresses = [ipaddress.ip_address(address) for address, _, kind in known if kind == 'LOCAL']
    addresses += [ipaddress.IPv6Address(int(line[:32], 16)) for line in disk.read(Path('/proc/net/if_inet6')).splitlines()]
    public = [str(address) for address in addresses if address.is_global]
    return {
        'ranges': [f'{address}/{length}' for address, length, _ in known], 'mtus': mtus(), 'public_addresses': public,
        'has_docker_rules': has_docker_rules(), 'restricted_ports': restricted_ports(),
        'default_route_mtu': default_route_mtu(), 'gateway_mtu': gateway_mtu(),
    }
