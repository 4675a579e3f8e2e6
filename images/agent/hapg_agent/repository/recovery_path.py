"""Decides with which backup a restore begins and which timeline it follows. Nothing else chooses a backup.

Each restore to a point in time begins a timeline, and what the cluster wrote after that point stays in the archive on the one before. By
themselves PostgreSQL follows the newest timeline, and pgBackRest takes the newest backup: a second restore, to a later time than the
first, would end without an error where the first one had ended, or begin with a backup of the part that was left.

No time of a file counts: a repository may have been copied. When a restore began a timeline is said by the first commits in its WAL.

The kinds and targets are those of pgBackRest, and times are in UTC. PostgreSQL takes a missing WAL file for the end of the archive, so a
caller that restores to the end must compare its result with the newest file.

A restore calls plan(), which selects from all repositories and checks the disk space. A verification and a new replica call to_end().
Both skip the backups that are known to be bad. The last resort is a backup that was restored, but failed a check of its data.
"""
import datetime
import json
import os
import random
import re
import subprocess
import tempfile
from typing import NamedTuple, Optional

from hapg_agent.common import pgbackrest, wal
from hapg_agent.common.pgbackrest import Unreadable
from hapg_agent.common.system import Failure
from hapg_agent.common.wal import SEGMENT, position
from hapg_agent.repository import contents
from hapg_agent.repository.contents import BAD_RESTORE, Backup, Holdings, decompressed, leads_to

# Seconds. The clocks of hosts differ a little, and PostgreSQL reaches a time with the first commit after it.
AFTER_BACKUP = 5
BEFORE_END = 1
# Seconds: the table of heartbeats holds a week.
LONGEST_WAY = 6 * 86400

# What PostgreSQL writes of a timeline that a promotion began, and not a target.
PROMOTION = 'no recovery target specified'

# PostgreSQL keeps so much of the WAL that it replays beside the data, at most.
KEPT_WAL = 1 << 30
DATA = '/var/lib/postgresql'


class NoWay(Exception):
    """Why there is no way to a target. The second text is what to do."""


class Mistaken(NoWay):
    """What was asked for cannot be meant."""


class Archive(NamedTuple):
    path: str
    newest: str
    histories: dict
    """Of each timeline that another one precedes: the ends of those before it, oldest first."""


class Path(NamedTuple):
    backup: Backup
    timeline: int
    archive: Archive
    skipped: tuple = ()
    """Newer backups that lead to the target but are bad, newest first."""


def restored(histories: dict) -> list:
    """The timelines that restores to a point before the end began."""
    return [t for t, past in histories.items() if past[-1].reason != PROMOTION]


def live_at(time: float, began: dict, histories: dict) -> int:
    """The timeline that a cluster was on at a time. began: when each of the timelines that restores began had its first commit."""
    live = max((t for t in began if began[t] <= time), default=1)
    # A promotion goes on where the timeline before ended.
    while promoted := [t for t, past in histories.items() if past[-1].timeline == live and past[-1].reason == PROMOTION]:
        live = max(promoted)
    return live


def choose(backups: list, timeline: int, history: list, time: Optional[float], lsn: Optional[int]) -> Optional[Backup]:
    """The newest backup from which a timeline is reached before the target."""
    return max(
        (
            b
            for b in backups
            if leads_to(b, timeline, history)
            # pgBackRest counts whole seconds.
            and (time is None or b.stop + 1 <= time)
            and (lsn is None or b.end <= lsn)
        ),
        key=lambda b: b.stop,
        default=None,
    )


def position_of(name: str, backups: list) -> Optional[int]:
    """Where the newest restore point of a name is, by the annotations of backups."""
    key = f'restore-point-{name.encode().hex()}'
    return max((position(b.annotations[key].split()[0]) for b in backups if key in b.annotations), default=None)


def on_the_way(backup: float, end: float) -> str:
    """A time at random between the end of a backup and that of the archive; empty where there is none."""
    first, last = max(backup + AFTER_BACKUP, end - LONGEST_WAY), end - BEFORE_END
    if first > last:
        return ''
    return datetime.datetime.fromtimestamp(random.uniform(first, last), datetime.timezone.utc).strftime('%Y-%m-%d %H:%M:%S.%f+00')


def commits(file: str, after: int = 0) -> list:
    """The times of what was committed in a file of an archive's WAL, after a position."""
    compressed = pgbackrest.read('repo-get', file)
    with tempfile.TemporaryDirectory() as directory:
        segment = os.path.join(directory, os.path.basename(file)[:24])
        with open(segment, 'wb') as copy:
            copy.write(decompressed(compressed))
        # It complains where no record follows the last one.
        records = subprocess.run(
            ['pg_waldump', '--rmgr=Transaction', segment], env={**os.environ, 'TZ': 'UTC'}, stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL, encoding='utf-8',
        ).stdout
    found = re.findall(r' lsn: ([0-9A-F]+/[0-9A-F]+),.* desc: (?:COMMIT|ABORT)\S* (\d{4}-\S+ \S+) UTC', records)
    return [datetime.datetime.fromisoformat(f'{time}+00:00').timestamp() for lsn, time in found if position(lsn) >= after]


def files_of(archive: Archive, timeline: int) -> list:
    """The WAL files that an archive has of a timeline, oldest first."""
    listed = json.loads(pgbackrest.ask('--output=json', '--recurse', f'--filter=/{timeline:08X}[0-9A-F]{{16}}-', 'repo-ls', archive.path))
    return sorted(f'{archive.path}/{name}' for name, file in listed.items() if file['type'] == 'file')


def first_commit(archive: Archive, timeline: int) -> float:
    """When a timeline had its first commit; never, where it had none. Its first file begins with WAL of the timeline before."""
    began = archive.histories[timeline][-1].end
    return next((times[0] for file in files_of(archive, timeline) if (times := commits(file, began))), float('inf'))


def last_commit(archive: Archive) -> float:
    """When the last transaction was committed that is archived; 0 if it is not in the newest files, or they cannot be read."""
    newest = files_of(archive, wal.timeline_of(archive.newest))[-3:]
    try:
        return next((times[-1] for file in reversed(newest) if (times := commits(file))), 0)
    except Unreadable:
        # The recovery may not need that file. If it does, it reports the error.
        return 0


def archive_of(holdings: Holdings) -> Archive:
    archive = holdings.archive
    if archive is None:
        raise NoWay('the archive contains no WAL', "Run 'backups' for details.")
    return Archive(contents.archive_path(holdings), archive.last, contents.histories(archive))


def fault_of(backup: Backup) -> str:
    return backup.bad or 'it has corrupt pages'


def without(holdings: Holdings, excluded: tuple) -> Holdings:
    return holdings.annotated({label: {BAD_RESTORE: 'its restore failed'} for label in excluded})


def find(holdings: Holdings, archive: Archive, kind: str, target: str, last_resort: bool = False) -> Path:
    """The way to a target by what one repository holds."""
    backups = [b for b in holdings.backups if b.database == holdings.current]
    time = datetime.datetime.fromisoformat(f'{target}:00').timestamp() if kind == 'time' else None
    if time is None:
        timeline = max([wal.timeline_of(archive.newest), *archive.histories])
    else:
        # One that is older than all backups began before anything that can be restored.
        began = {
            t: first_commit(archive, t) if any(b.timeline < t for b in backups) else 0 for t in restored(archive.histories)
        }
        timeline = live_at(time, began, archive.histories)
    lsn = position(target) if kind == 'lsn' else position_of(target, holdings.backups) if kind == 'name' else None
    history = archive.histories.get(timeline, [])
    backup = choose(holdings.restorable, timeline, history, time, lsn)
    if backup is None and last_resort:
        backup = choose([b for b in backups if not b.damaged and not b.broken], timeline, history, time, lsn)
    newer = backups[backups.index(backup) + 1:] if backup else backups
    skipped = tuple(b for b in reversed(newer) if (b.damaged or b.bad) and choose([b], timeline, history, time, lsn))
    if backup is None and any(b.bad for b in skipped):
        reasons = '; '.join(f'{b.label}: {fault_of(b)}' for b in skipped)
        raise NoWay(
            f'every backup that can reach this target on timeline {timeline} is bad ({reasons})',
            "Choose a target after the end of a good backup. Run 'backups' to list the backups.",
        )
    if backup is None:
        raise NoWay(
            f'no backup without corrupt pages can reach this target on timeline {timeline}',
            "Choose a later target, or pass a backup label to 'restore --backup'. Run 'backups' to list the labels.",
        )
    return Path(backup, timeline, archive, skipped)


def other_version(holdings: Holdings, server: str) -> None:
    """Fails where the backups are of another version of PostgreSQL than this server ("17.6")."""
    versions = {d.version for d in holdings.databases if d.id == holdings.current}
    if versions and server.split('.')[0] not in versions:
        there = ', '.join(sorted(versions))
        raise NoWay(
            f'the repository contains backups of PostgreSQL {there}, but this server runs {server}',
            f'Set postgres.version to {there} to restore them.',
        )


def as_of_target(holdings: Holdings, server: str, kind: str, target: str, label: str) -> Holdings:
    """Omits the database clusters that an upgrade or its rollback added after the target."""
    same = sorted((d for d in holdings.databases if d.version == server.split('.')[0]), key=lambda d: d.id)
    ids = [d.id for d in same if d.system_id == same[-1].system_id]
    time = datetime.datetime.fromisoformat(f'{target}:00').timestamp() if kind == 'time' else 0
    reaching = [
        b.database for b in holdings.backups
        if b.database in ids and (b.label == label or b.stop + 1 <= time or (kind == 'name' and position_of(target, [b])))
    ]
    return holdings._replace(databases=[d for d in holdings.databases if not ids or d.id <= max(reaching or ids)])


def known() -> dict:
    """The repositories that this member's configuration has: their names, by their numbers."""
    hosts = pgbackrest.settings(r'repo\d+-host') if pgbackrest.CONFIGURATION.exists() else {}
    return {int(option[len('repo'):-len('-host')]): host.partition('.')[0] for option, host in hosts.items()}


def utc(time: float) -> str:
    return datetime.datetime.fromtimestamp(time, datetime.timezone.utc).strftime('%Y-%m-%d %H:%M:%S UTC')


def gigabytes(size: int) -> str:
    return f'{size / (1 << 30):.1f} GB'


def check(read: dict, unread: dict, kind: str, target: str, label: str) -> None:
    """Fails where the repositories leave no way, or one that nobody should take. read: what each repository holds, by its name."""
    backups = [b for holdings in read.values() for b in holdings.backups if b.database == holdings.current]
    if unread and (not backups or not kind):
        name, fault = next(iter(unread.items()))
        raise NoWay(
            f'{name} could not be read, and its archive may contain the most recent WAL: {fault}',
            "Make the repository available again (check its service with 'logs'). If it is lost, remove it from backup.repositories, "
            'then build and deploy. Alternatively, restore to a --time that the other repositories cover.',
        )
    if not backups:
        raise NoWay('no repository contains a backup', "Run 'backups' for details.")
    clusters = {name: d.system_id for name, holdings in read.items() for d in holdings.databases if d.id == holdings.current}
    if len(set(clusters.values())) > 1:
        raise NoWay(
            'the repositories contain backups of different clusters: '
            f"{', '.join(f'{n} (system ID {system})' for n, system in clusters.items())}",
            'A repository that was lost and recreated contains backups of the newly deployed cluster. Remove it from '
            'backup.repositories, then build, deploy and restore. Afterward, add it again with an empty directory or path.',
        )
    upgraded = any(b.database < holdings.current for holdings in read.values() for b in holdings.backups)
    earlier = " Backups from before a major upgrade or its rollback require 'restore --to' a cluster of their version." if upgraded else ''
    if label and all(b.label != label for b in backups):
        labels = ', '.join(sorted({b.label for b in backups}))
        raise Mistaken(f'no repository contains backup {label}', f'Available backups: {labels}.{earlier}')
    oldest = min(b.stop for b in backups)
    if kind == 'time' and datetime.datetime.fromisoformat(f'{target}:00').timestamp() < oldest + 1:
        raise Mistaken(
            f'{target} is before the end of the oldest backup, {utc(oldest)}',
            f"Choose a later time, or pass the label of the oldest backup to 'restore --backup'.{earlier}",
        )


def needed(path: Path) -> int:
    """The bytes that a restore takes: the backup, and what PostgreSQL keeps of the WAL that follows."""
    end = (wal.segment_of(path.archive.newest) + 1) * SEGMENT
    return path.backup.size + min(end - path.backup.begin, KEPT_WAL)


def room(path: Path, free: int) -> None:
    """Fails where a host has less free than a restore beside the member's data takes."""
    if needed(path) > free:
        raise NoWay(
            f'the restore needs {gigabytes(needed(path))} in addition to the current data, but the disk has only {gigabytes(free)} free',
            "Free disk space ('restore --discard' deletes the data that previous restores retained), or restore another member first "
            'with --member NAME.',
        )


def plan(kind: str, target: str, label: str, excluded: tuple = (), partial: bool = False, other_cluster: bool = False) -> dict:
    """The way that reaches furthest, of all repositories. The caller checks the disk space of a partial restore."""
    names = known()
    if not names:
        raise NoWay('no repository is configured on this member', "Run 'deploy' first.")
    read, unread, archives, paths, dead_ends = {}, {}, [], {}, []
    for number, name in names.items():
        pgbackrest.use_repository(number)
        try:
            holdings = contents.read(patience=60)
            if other_cluster:
                holdings = as_of_target(holdings, server_version(), kind, target, label)
            read[name] = holdings
            if not holdings.archives:
                continue
            other_version(holdings, server_version())
            archives.append(archive_of(holdings))
            labelled = [b for b in holdings.backups if b.label == label and b.database == holdings.current]
            if not label:
                paths[number] = find(without(holdings, excluded), archives[-1], kind, target, last_resort=True)
            elif labelled:
                paths[number] = Path(labelled[0], labelled[0].timeline, archives[-1])
        except Unreadable as fault:
            read.pop(name, None)
            unread[name] = str(fault)
        except NoWay as fault:
            dead_ends.append(fault)
    check(read, unread, kind, target, label)
    if not paths:
        raise dead_ends[0]
    # A timeline's number comes first in the name of a file, and says nothing of its place in the WAL. Of equals the first is taken.
    number, path = max(paths.items(), key=lambda item: (item[1].archive.newest[8:], not item[1].backup.bad))
    if not partial:
        space = os.statvfs(DATA)
        room(path, space.f_bavail * space.f_frsize)
    return {
        'repository': names[number],
        'number': number,
        'backup': path.backup.label,
        'damaged': path.backup.damaged,
        'bad': path.backup.bad,
        'skipped': [{'repository': names[number], 'backup': b.label, 'reason': fault_of(b)} for b in path.skipped],
        'timeline': path.timeline,
        'newest': path.archive.newest,
        'last_timeline': max(t for a in archives for t in [wal.timeline_of(a.newest), *a.histories]),
    }


def server_version() -> str:
    return subprocess.run(['postgres', '--version'], check=True, stdout=subprocess.PIPE, encoding='utf-8').stdout.split()[2]


def to_end(holdings: Holdings, last_resort: bool = False) -> Path:
    """Returns the path to the end of one repository's archive."""
    try:
        other_version(holdings, server_version())
        return find(holdings, archive_of(holdings), '', '', last_resort)
    except NoWay as fault:
        raise Failure(fault.args[0]) from None
