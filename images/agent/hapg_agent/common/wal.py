"""WAL positions, the names of segments, and timeline histories."""
import itertools
import re

# PostgreSQL's default size of a segment, in bytes.
SEGMENT = 16 << 20


def position(lsn: str) -> int:
    high, low = lsn.split('/')
    return (int(high, 16) << 32) + int(low, 16)


def lsn(position: int) -> str:
    return f'{position >> 32:X}/{position & 0xFFFFFFFF:X}'


def file_name(timeline: int, segment: int, size: int = SEGMENT) -> str:
    high, low = divmod(segment, (1 << 32) // size)
    return f'{timeline:08X}{high:08X}{low:08X}'


def segment_of(name: str, size: int = SEGMENT) -> int:
    return int(name[8:16], 16) * ((1 << 32) // size) + int(name[16:24], 16)


def timeline_of(name: str) -> int:
    """The name is that of a segment or of a history file."""
    return int(name[:8], 16)


def history_name(timeline: int) -> str:
    return f'{timeline:08X}.history'


def forks(history: str) -> list[str]:
    """Returns the timeline and the position of each line of a history file."""
    return re.findall(r'(?m)^\d+\t\w+/\w+', history)


def shared_parts(switches: list[tuple[int, int]]) -> dict[int, int]:
    """Returns the position up to which each timeline of a history leads to its last timeline, oldest first.

    A restore can stop before a promotion. The new timeline's history still lists that promotion, followed by an earlier position.
    """
    earliest: list[int] = list(itertools.accumulate((end for _, end in reversed(switches)), min))
    return {timeline: end for (timeline, _), end in zip(switches, reversed(earliest))}


def ends(history: str) -> dict[int, int]:
    """Returns the shared parts of a history file."""
    return shared_parts([(int(timeline), position(end)) for timeline, end in map(str.split, forks(history))])
