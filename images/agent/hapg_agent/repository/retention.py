"""Which backups a repository keeps, and whether it has room for another one. Nothing here reads or changes anything.

What is promised are times: each since the end of the oldest of `full` backups, and each of the last `days`. Only backups that have no
damaged pages and are not known to be bad count for that.
"""
from typing import NamedTuple, Optional

from hapg_agent.repository.contents import Holdings, leads_to

# Of a repository's disk, what backups leave to the WAL: a part of it, and no more than so many bytes.
SPARE_PART = 20
MOST_SPARE = 4 << 30


class Retention(NamedTuple):
    full: int
    days: Optional[int]


class Room(NamedTuple):
    """Of the disk that a repository is on, in bytes."""
    free: int
    total: int

    @property
    def spare(self) -> int:
        """What is kept for the WAL."""
        return min(self.total // SPARE_PART, MOST_SPARE)


def promised_since(held: Holdings, retention: Retention, now: float) -> Optional[float]:
    """The first time that can be restored for as long as nothing changes; None where there are fewer backups than are to be kept."""
    ends = [b.stop for b in held.restorable if b.kind == 'full']
    if len(ends) < retention.full:
        return None
    since = ends[-retention.full]
    return since if retention.days is None else min(since, now - retention.days * 86400)


def unneeded(held: Holdings, histories: dict, retention: Retention, now: float) -> list:
    """The labels of full backups that go, with all that build on them; oldest first.

    histories: of each timeline that another one precedes, the ends of those before it.
    """
    since = promised_since(held, retention, now)
    good = held.restorable
    needed = {b.full for b in good if since is None or b.stop >= since}
    before = [b for b in held.backups if b.database == held.current and since is not None and b.stop <= since]
    if before:
        # No earlier timeline was in use since then. A restore may have gone back behind newer backups, and then an older one leads there.
        first = before[-1].timeline
        older = [b for b in good if b.stop <= since]
        for timeline in {first, *(t for t in histories if t > first)}:
            leading = [b for b in older if leads_to(b, timeline, histories.get(timeline, []))]
            needed.update(b.full for b in (leading or older)[-1:])
    fulls = [b for b in held.backups if b.kind == 'full']
    # Of those with damaged pages the newest is better than nothing. Without a good one as many stay as are to be kept.
    newest = [b.label for b in fulls if b.database == held.current]
    needed.update(newest[-1:] if good else newest[-retention.full:])
    if since is None or not any(b.stop <= since for b in good):
        # Before an upgrade, or a restore of other data, it was another database cluster.
        needed.update(b.label for b in fulls if b.database != held.current)
    return [b.label for b in fulls if b.label not in needed]


def expired(held: Holdings, histories: dict, retention: Retention, now: float, short_of_room: bool) -> list:
    """The labels of the full backups to delete, oldest first.

    A bad backup is kept as long as a good one would be, because it can be repaired or salvaged. If the repository is short of room, it is
    deleted at once, provided that a good backup exists.
    """
    labels = unneeded(held, histories, retention, now)
    if short_of_room:
        good = {b.full for b in held.restorable}
        return [b.label for b in held.backups if b.label in labels or (good and b.kind == 'full' and b.broken and b.label not in good)]
    bad = {b.label for b in held.backups if b.bad}
    too_old = unneeded(held._replace(backups=[b._replace(faults=()) for b in held.backups]), histories, retention, now) if bad else []
    return [label for label in labels if label not in bad or label in too_old]


def size_of(held: Holdings, kind: str) -> int:
    """The bytes that the next backup of a kind takes, by the last one of it; 0 where there was none."""
    last = next((b for b in reversed(held.backups) if b.kind == kind), None)
    if last is None:
        return 0
    # The database may have grown since.
    return last.stored * held.backups[-1].size // max(last.size, 1)


def missing_room(held: Holdings, kind: str, room: Optional[Room]) -> str:
    """Why a backup has no room; empty where it has, or where the repository's disk is not known."""
    if room is None:
        return ''
    size = size_of(held, kind)
    if size + room.spare <= room.free:
        return ''
    return (
        f'an estimated {megabytes(size)} are needed, and {megabytes(room.free)} are free, of which {megabytes(room.spare)} are '
        'reserved for WAL. Enlarge the disk or shorten backup.retention'
    )


def megabytes(size: int) -> str:
    return f'{size / (1 << 20):.0f} MB'
