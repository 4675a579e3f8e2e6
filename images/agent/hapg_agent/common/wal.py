"""WAL positions, the names of segments, and timeline histories."""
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


def ends(history: str) -> dict[int, int]:
    """Returns the position at which each timeline of a history file ends, oldest first."""
    return {int(timeline): position(end) for timeline, end in map(str.split, forks(history))}
