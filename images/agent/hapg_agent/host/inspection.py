"""Reads a host's state without changing it. These jobs use the host's network."""
import contextlib
import math
import os
import re
import shutil
import time
from pathlib import Path

from hapg_agent import network
from hapg_agent.common import disk, history, server
from hapg_agent.common.system import Failure, Json, describe
from hapg_agent.host import engine, networking, storage


def is_data_disk(path: Path) -> bool:
    """Whether a file system is mounted here that holds neither the operating system nor Docker's data."""
    others = [other.stat().st_dev for other in map(engine.on_host, ('/', *engine.directories())) if other.exists()]
    return path.is_mount() and path.stat().st_dev not in others


def directory(name: str) -> Json:
    path = engine.on_host(name)
    found: Json = {'path': name, 'version': '', 'cluster': '', 'system': '', 'owner': '', 'mark': None, 'others': [], 'altered': []}
    found |= {'paused': None, 'deleted': False}
    # Unlike Path.exists, this fails if access is denied.
    try:
        entries = storage.contents(path)
    except (FileNotFoundError, NotADirectoryError):
        return found | {'content': 'file' if path.exists() else 'missing', 'deleted': is_data_disk(path.parent)}
    if (marker := path / storage.MARKER).is_file():
        found['mark'] = {'cluster': '', 'member': ''} | dict(re.findall('(?m)^(cluster|member)=(.*)', disk.read(marker)))
    # While Patroni replaces the data, the other copy has a name with the same start.
    found['others'] = [entry for entry in entries if not entry.startswith('data')][:3]
    found |= {'owner': storage.owner(path), 'content': 'used' if entries else 'empty'}
    if (version := path / 'data/PG_VERSION').is_file():
        found |= {'content': 'postgres', 'version': disk.read(version).strip()}
        found['cluster'] = ''.join(re.findall("(?m)^cluster_name *= *'(.*)'", disk.read(path / 'data/postgresql.conf'))[-1:])
        found['altered'] = re.findall(r'(?m)^[ \t]*([^\W\d][\w.]*)', disk.read(path / 'data/postgresql.auto.conf'))
        if (saved := history.saved_configuration(path / 'data')) is not None:
            found['paused'] = bool(saved.get('pause'))
        with contextlib.suppress(Failure, FileNotFoundError):
            found['system'] = server.control(path / 'data').get(server.SYSTEM_ID, '')
    return found


def is_confined() -> bool:
    with contextlib.suppress(OSError):
        return bool(re.search(':(container|svirt_lxc_net)_t:', disk.read(Path('/proc/self/attr/current'))))
    return False


def probe(images: list[str], volumes: list[str], directories: list[str]) -> Json:
    """The error code is 'confined' if SELinux may be the cause."""
    try:
        reached = engine.address() is not None
        found = {image: engine.call('GET', f'/images/{image}/json') for image in images if reached}
        architectures = {image: details['Architecture'] for image, details in found.items() if details}
        sockets = [line.split() for table in ('tcp', 'tcp6') for line in disk.read(Path('/proc/net', table)).splitlines()]
        return {
            'engine_reached': reached, 'confined': is_confined(), 'directories': list(map(directory, directories)),
            'missing_images': [image for image in found if image not in architectures],
            'platforms': {image: f'linux/{name}' for image, name in architectures.items() if name in ('amd64', 'arm64')},
            'volumes': [volume for volume in volumes if reached and engine.call('GET', f'/volumes/{volume}')],
            # The state 0A is LISTEN.
            'ports': sorted({int(fields[1].rpartition(':')[2], 16) for fields in sockets if fields[3] == '0A'}),
            'network': networking.read(),
        }
    except OSError as error:
        raise Failure(describe(error), 'confined' if is_confined() else 'failed') from None


def usage(path: str) -> Json:
    """Returns percentages as df does. Some file systems have no limit on inodes."""
    space, status = shutil.disk_usage(engine.on_host(path)), os.statvfs(engine.on_host(path))
    inodes = math.ceil(100 * (status.f_files - status.f_ffree) / status.f_files) if status.f_files else None
    if not space.total:
        raise Failure(f'the file system of {path} does not report its size')
    size = space.used + space.free
    return {'path': path, 'space': math.ceil(100 * space.used / size), 'inodes': inodes, 'bytes': size}


def facts(disks: list[str], directories: list[str], peers: list[str], port: int) -> Json:
    kernel = {f'vm.{name}': disk.read(Path('/proc/sys/vm', name)).strip() for name in ('overcommit_memory', 'swappiness')}
    kernel['transparent_hugepage'] = ''.join(re.findall(r'\[(.*)\]', disk.read(Path('/sys/kernel/mm/transparent_hugepage/enabled'))))
    return {
        'disks': [usage(path) for path in [*engine.directories(), *disks] if engine.on_host(path).is_dir()], 'kernel': kernel,
        'silent_peers': [peer for peer in peers if network.connection_error(peer, port, 3)], 'clock': time.time(),
        'directories': list(map(directory, directories)), 'network': networking.read(),
    }


def free_space(path: str) -> int:
    return shutil.disk_usage(path).free
