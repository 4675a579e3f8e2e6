"""Reads how far a data directory's history goes, from its files alone."""
import fcntl
import json
import os
import re
import struct
from pathlib import Path

from hapg_agent.common import disk, server, wal
from hapg_agent.common.system import Failure, Json, describe, run

# While this file exists, Patroni replaces the data instead of starting it (hapostgres_rewind.py).
UNUSABLE = 'hapostgres.rewinding'


def is_empty(data: Path) -> bool:
    return not data.exists() or not any(data.iterdir())


def is_incomplete(data: Path) -> bool:
    """Such a member was copying from a leader, so another member has all its commits."""
    return (data / 'backup_label').exists() or (data / UNUSABLE).exists()


def mark_unusable(data: Path) -> None:
    if not (data / UNUSABLE).exists():
        os.mkfifo(data / UNUSABLE, 0o600)
        disk.fsync(data)


def is_standby(data: Path) -> bool:
    return (data / 'standby.signal').exists()


def latest_timeline(data: Path) -> int:
    """Returns the highest timeline that the member has created or received."""
    return max((int(file.stem, 16) for file in data.glob(f"pg_wal/{'[0-9A-F]' * 8}.history")), default=1)


def forks(data: Path, timeline: int) -> list[str]:
    return wal.forks(disk.read(data / 'pg_wal' / wal.history_name(timeline)))


def position_in(line: str) -> int:
    """Returns the position of the record in a line of pg_waldump, or 0."""
    found = re.search(r'lsn: (\w+/\w+)', line)
    return wal.position(found[1]) if found else 0


def saved_configuration(data: Path) -> Json | None:
    """Returns the dynamic configuration that Patroni read last."""
    try:
        return json.loads((data / 'patroni.dynamic.json').read_bytes())
    except (OSError, ValueError):
        return None


def is_written(segment: Path, size: int) -> bool:
    """A recycled or preallocated segment has another address in its header than in its name."""
    with segment.open('rb') as file:
        return file.read(16)[8:] == struct.pack('=Q', wal.segment_of(segment.name, size) * size)


def last_record(directory: Path, segment_size: int) -> tuple[int, int]:
    """Returns the timeline and the position. The control file lacks everything since the last checkpoint."""
    ends: dict[str, str] = {}
    for segment in sorted(directory.iterdir(), reverse=True):
        if re.fullmatch('[0-9A-F]{24}', segment.name) and is_written(segment, segment_size):
            end = ends.setdefault(segment.name[:8], segment.name)
            # pg_waldump reports the end of the WAL with status 1. A restore point's name can contain line breaks.
            dump = 'pg_waldump "$@" | grep --text ^rmgr: | tail -n 1; ((PIPESTATUS <= 1))'
            if position := position_in(run('bash', '-c', dump, 'bash', '--path', directory, segment.name, end)):
                return wal.timeline_of(segment.name), position
    return 0, 0


def is_running(data: Path) -> bool:
    """A member's container locks the directory, and then deletes the PID file of any earlier server."""
    descriptor = os.open(data.parent, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
        return False
    except BlockingIOError:
        return (data / 'postmaster.pid').exists()
    finally:
        os.close(descriptor)


def read(data: Path) -> Json:
    """If 'error' is not empty, nothing is known about the history."""
    found: Json = {'empty': False, 'error': '', 'system': '', 'timeline': 0, 'position': 0, 'forks': [], 'primary': False}
    try:
        if is_empty(data):
            return found | {'empty': True}
        if is_incomplete(data):
            return found
        control = server.control(data)
        timeline, position = last_record(data / 'pg_wal', int(control['Bytes per WAL segment']))
        if position < wal.position(control[server.CHECKPOINT]):
            raise Failure('its WAL ends before its last checkpoint')
        primary = not is_standby(data)
        # A running primary stays ahead of a replica that is examined later.
        position = 1 << 64 if primary and is_running(data) else position
        return found | {
            'system': control[server.SYSTEM_ID], 'timeline': timeline, 'position': position, 'primary': primary,
            'forks': forks(data, timeline),
        }
    except (Failure, OSError) as error:
        return found | {'error': describe(error)}
