"""Detects lost backups by comparing a repository with a list of its backups in the cluster's own database.

The list is outside the repository, so it survives an emptied disk or bucket. A restore of the cluster also restores an older list, which
can contain backups that have expired since, so each expiration leaves a marker in the repository. Earlier releases write no markers.
A missing backup is therefore lost only if it has no marker and retention would have kept it.
"""
import json
import os
from collections.abc import Callable
from typing import NamedTuple

from hapg_agent.common import pgbackrest
from hapg_agent.common.heartbeat import MONITOR
from hapg_agent.common.sql import literal
from hapg_agent.common.system import Failure
from hapg_agent.repository import members
from hapg_agent.repository.contents import Holdings
from hapg_agent.repository.findings import Result
from hapg_agent.repository.retention import Retention

DAY = 86400
# Seconds for which a loss is reported at least. If only one full backup is kept, the automatic replacement would hide the loss.
LEAST_REPORTED = DAY

CREATE = 'CREATE TABLE IF NOT EXISTS public.backup_inventory (repository text PRIMARY KEY, place text NOT NULL, content jsonb NOT NULL);'


class Entry(NamedTuple):
    label: str
    stop: int
    noticed: int | None = None
    """When the backup was first found to be missing."""

    @property
    def full(self) -> str:
        """The label of its full backup. These labels sort by time."""
        return self.label[:16]


class Inventory(NamedTuple):
    entries: list[Entry]
    """The good backups and the lost backups, oldest first."""

    @property
    def lost(self) -> list[Entry]:
        return [entry for entry in self.entries if entry.noticed is not None]

    def invalidates(self, verification: Result | None) -> bool:
        """Whether the newest backup at the start of a verification, which it restored, was lost afterward."""
        if verification is None:
            return False
        candidates = [entry for entry in self.entries if entry.stop <= verification['started']]
        return bool(candidates) and (candidates[-1].noticed or 0) > verification['started']


def oldest_kept(entries: list[Entry], retention: Retention, now: float) -> str:
    """The label of the oldest full backup that retention needs if all entries exist. Empty if it needs all of them."""
    ends = sorted(entry.stop for entry in entries if entry.label == entry.full)
    if len(ends) < retention.full:
        return ''
    since = ends[-retention.full] if retention.days is None else min(ends[-retention.full], now - retention.days * DAY)
    return max((entry.full for entry in entries if entry.stop <= since), default='')


def markers() -> str:
    return f"hapostgres/{pgbackrest.stanza()}.expired"


def mark_expired(full: str) -> None:
    pgbackrest.store(f'{markers()}/{full}', '', 60)


def marked_expired() -> list[str]:
    return pgbackrest.ask('repo-ls', markers()).split()


def compare(
    recorded: Inventory | None, held: Holdings, retention: Retention, now: float, read_expired: Callable[[], list[str]] = marked_expired,
) -> Inventory:
    """Returns the next inventory. `recorded` must not be newer than `held`."""
    good = [Entry(b.label, int(b.stop)) for b in held.backups if not b.damaged and not b.faults]
    if recorded is None:
        return Inventory(good)
    present = {b.label for b in held.backups}
    missing = [entry for entry in recorded.entries if entry.label not in present]
    oldest = oldest_kept(good + missing, retention, now)
    expired = read_expired() if any(entry.noticed is None for entry in missing) else []
    lost = []
    for entry in missing:
        if entry.noticed is None:
            if entry.full >= oldest and entry.full not in expired:
                lost.append(entry._replace(noticed=int(now)))
        elif entry.full >= oldest or now < entry.noticed + LEAST_REPORTED:
            lost.append(entry)
    return Inventory(sorted(good + lost, key=lambda entry: entry.stop))


def identity() -> tuple[str, str]:
    """The repository's name and place, as SQL literals. A list from another location, cluster or swarm does not describe it."""
    place = ' '.join(os.environ.get(name, '') for name in ('HAPG_PLACE', 'PGBACKREST_STANZA', 'HAPG_SWARM'))
    return literal(os.environ['HAPG_REPOSITORY']), literal(place)


def load(role: str) -> Inventory | None:
    """Reads the list from a member with that role. None if there is no list. Raises Failure if that is unknown."""
    name, place = identity()
    script = rf"""
        SELECT to_regclass('public.backup_inventory') IS NOT NULL AS created \gset
        \if :created
        SELECT content FROM public.backup_inventory WHERE repository = {name} AND place = {place};
        \endif
    """
    for (text,) in members.query(script, role=role):
        try:
            return Inventory([Entry(*entry) for entry in json.loads(text)])
        except TypeError as fault:
            raise Failure(f'the row in {MONITOR}.public.backup_inventory is invalid and must be deleted: {fault!r}') from fault
    return None


def store(inventory: Inventory) -> None:
    name, place = identity()
    content = literal(json.dumps(inventory.entries))
    script = f"""
        {CREATE}
        INSERT INTO public.backup_inventory VALUES ({name}, {place}, {content})
        ON CONFLICT (repository) DO UPDATE SET place = excluded.place, content = excluded.content;
    """
    members.query(script, role='primary')


def load_for_report() -> tuple[Inventory | None, str | None]:
    """Returns the list, or the reason why it could not be read."""
    try:
        return load('any'), None
    except Failure as fault:
        return None, str(fault)
