"""Backs a cluster up at its times, into the repository beside which it runs.

The existing backups determine which backup is due. A missed or interrupted backup therefore stays due, even if the service restarts.
pgBackRest itself lets one backup run at a time, also of two repositories: it takes a lock on the leader. A verification runs in the
background, so it never delays a backup.

Times come from the environment: HAPG_FULL, HAPG_DIFFERENTIAL, HAPG_INCREMENTAL and HAPG_VERIFY (cron expressions, in UTC, or empty);
HAPG_KEEP_FULL and HAPG_KEEP_DAYS (numbers, the latter may be empty). HAPG_OTHERS is how many other repositories the cluster has.

Where HAPG_METRICS_PORT is set, Prometheus is told there what the repository holds.
"""
import datetime
import os
import re
import subprocess
import threading
import time
from typing import NamedTuple, Optional

from croniter import croniter

from hapg_agent.common import metrics as prometheus
from hapg_agent.common import wal
from hapg_agent.common.pgbackrest import HOME, Unreadable
from hapg_agent.common.system import wait_until
from hapg_agent.repository import contents, findings, inventory, members, recorded_facts
from hapg_agent.repository.contents import WITHOUT_STANZA, Holdings
from hapg_agent.repository.retention import Retention, expired, missing_room, size_of
from hapg_agent.repository.service import RETRY_PAUSE, Interrupted, NotDone, Repository, say

# Seconds between two looks, and after a failure; a repository that fails every time is tried less often.
PAUSE = 15
LONGEST_PAUSE = 600

# How often in a row a backup is repeated as soon as the cluster has a leader. The backup itself might cause the restarts.
EARLY_RETRIES = 5
# Seconds between two checks for a leader, and from a successful check to the retry.
LEADER_PAUSE = 5

# Seconds between two looks for metrics alone.
METRICS_PAUSE = 60

# Seconds. Without its stanza a repository takes no WAL, and none can be made while a backup into another repository locks the members.
STANZA_PAUSE = 5

# A backup of a kind covers the times of those after it as well.
KINDS = ('full', 'diff', 'incr')

# A WAL file in the archive.
SEGMENT = re.compile(r'/([0-9A-F]{24})-[0-9a-f]{40}')

# Seconds. Files are sent several at once, so one may come after its successor.
SETTLED = 120


class Due(NamedTuple):
    kind: str
    since: Optional[float]


def due(held: Holdings, schedule: dict, now: float, last: Optional[dict] = None) -> Optional[Due]:
    """The backup whose time has come; None where none is due. The first backup is a full one, at once.

    One with damaged pages was taken as well: another one would meet the same pages. The same holds for a backup whose data failed a
    check. A backup that is broken in the repository is replaced at once. last: the result of the last verification.
    """
    backups = [b for b in held.backups if b.database == held.current]
    if held.newest_full_is_absent or not any(b.kind == 'full' for b in backups):
        return Due('full', None)
    found = findings.conclusive(last)
    if [b for b in backups if b.kind == 'full'][-1].broken:
        return Due('full', found and found['ended'])
    for rank, kind in enumerate(KINDS):
        if schedule.get(kind):
            newest = max((b.start for b in backups if b.kind in KINDS[:rank + 1]), default=0)
            since = previous(schedule[kind], now)
            if newest < since:
                return Due(kind, since)
    # A differential backup depends on nothing but the full backup, and needs no earlier WAL.
    if backups[-1].broken or (found and found.get('replace') and backups[-1].start <= found['started']):
        return Due('diff', found and found['ended'])
    # Any backup makes pgBackRest remove deleted backups from its list, from which restores select.
    return Due('incr', None) if held.absent else None


def options_of(held: Holdings, kind: str) -> list:
    """How pgBackRest takes a backup. By the times of files it would miss a page that was mended since a backup on which this one builds."""
    if kind == 'full':
        return []
    base = [b for b in held.backups if b.database == held.current and (kind == 'incr' or b.kind == 'full')]
    return ['--delta'] if base and base[-1].damaged else []


def previous(expression, now):
    """The last time of a cron expression that is not after now, in UTC."""
    start = datetime.datetime.fromtimestamp(now + 1, datetime.timezone.utc)
    return croniter(expression, start).get_prev(float)


def verification_due_since(held, last, expression, now):
    """Since when a verification has been due; None if none is. An inconclusive verification leaves it due."""
    if not expression or not held.restorable:
        return None
    scheduled = previous(expression, now)
    if last and not last.get('conclusive', True):
        return min(scheduled, last.get('inconclusiveSince', last['started']))
    return scheduled if not last or last['started'] < scheduled or last.get('repeat') else None


def verification_starts(held, last, expression, now):
    """Whether to start a verification. The repetitions of an inconclusive one take at most a tenth of the time."""
    if verification_due_since(held, last, expression, now) is None:
        return False
    if not last or last.get('repeat') or last['started'] < previous(expression, now):
        return True
    return now >= last['ended'] + max(RETRY_PAUSE, 10 * (last['ended'] - last['started']))


def gaps(files, now):
    """The first and the last of the WAL files of each run that the archive misses: a member dropped them, or they were deleted.

    files: what `pgbackrest repo-ls` says of the database cluster's archive.
    """
    timelines = {}
    for path, file in files.items():
        if found := SEGMENT.search(path):
            timelines.setdefault(wal.timeline_of(found[1]), {})[wal.segment_of(found[1])] = file['time']
    missing = []
    for timeline, segments in sorted(timelines.items()):
        # A timeline begins in a segment that the one before it has, or in the one after its last.
        earlier = {number for other, numbers in timelines.items() if other < timeline for number in numbers}
        first = min(segments)
        before = [number for number in earlier if number < first]
        expected = max(before) + 1 if before and first not in earlier else first
        for number, archived in sorted(segments.items()):
            if number > expected and archived < now - SETTLED:
                missing.append((wal.file_name(timeline, expected), wal.file_name(timeline, number - 1)))
            expected = number + 1
    return missing


def facts(schedule, retention):
    """The facts that only the repository's service can determine, as JSON for hapg."""
    # In the other order, a backup that finishes in between would appear to be lost.
    recorded, unknown = inventory.load_for_report()
    place = Repository()
    held = place.read()
    now = time.time()
    current = inventory.compare(recorded, held, retention, now)
    last = place.verified()
    if current.invalidates(last):
        last = None
    wanted = due(held, schedule, now, last)
    found = findings.conclusive(last)
    files = contents.archived_files(held)
    archived = {name[1] for name in map(SEGMENT.search, files) if name}
    newest = held.backups[-1:]
    room = place.room()
    return {
        'due': wanted and wanted.kind,
        'dueSince': wanted and wanted.since,
        'gaps': gaps(files, now) + [(name, name) for name in (last or {}).get('corruptWal', []) if name in archived],
        # A verification that could not run does not hide a failure.
        'verified': found if found and not found['ok'] else last,
        'verificationDueSince': verification_due_since(held, last, schedule['verify'], now),
        # Of an older backup it is history.
        'damaged': [file._asdict() for backup in newest if backup.damaged for file in place.damaged_files(backup)],
        'room': room and {'free': room.free, 'spare': room.spare, 'needed': size_of(held, 'full')},
        'absent': held.absent,
        'lost': [entry._asdict() for entry in current.lost],
        'lossUnknown': unknown,
    }


def metrics(held, seen, last, schedule, now):
    """What Prometheus gets of a repository, which held that at the time `seen`; None where it could not be read."""
    found = findings.conclusive(last)
    lines = [
        *prometheus.series('hapostgres_verification_passed', '1 if verification passed.', {'': found and int(found['ok'])}),
        *prometheus.series('hapostgres_verification_end_time_seconds', 'Last verification time.', {'': found and found['ended']}),
    ]
    if found and found.get('recoveredAt'):
        restored = {'': found['recoveredAt'] - found['started']}
        lines += prometheus.series('hapostgres_restore_duration_seconds', 'Duration of the last trial restore.', restored)
    if held is None:
        return lines
    newest = {
        'kind="full"': max((b.stop for b in held.restorable if b.kind == 'full'), default=None),
        'kind="any"': max((b.stop for b in held.restorable), default=None),
    }
    wanted = due(held, schedule, now, last)
    dates = {'of="backup"': wanted and wanted.since, 'of="verification"': verification_due_since(held, last, schedule['verify'], now)}
    return [
        *lines,
        *prometheus.series('hapostgres_repository_read_time_seconds', 'Time of the last repository read.', {'': seen}),
        *prometheus.series('hapostgres_backup_end_time_seconds', 'Completion time of the newest usable backup.', newest),
        *prometheus.series('hapostgres_due_time_seconds', 'Time at which a pending backup or verification became due.', dates),
    ]


def tell(schedule, port):
    """Lets Prometheus ask. The repository is read beside the schedule, which waits for the end of each backup."""
    latest = [(None, None)]

    def look():
        while True:
            try:
                latest[0] = Repository.read(), time.time()
            except Unreadable:
                # The schedule says why.
                latest[0] = None, None
            time.sleep(METRICS_PAUSE)

    def lines():
        # Away from the swarm only a copy is on this disk, for as long as it is verified.
        disk = prometheus.disks(repository=HOME) if Repository().room() else []
        return [*disk, *metrics(*latest[0], findings.last_result(), schedule, time.time())]

    threading.Thread(target=look, daemon=True).start()
    prometheus.Server(port, lines).start()


def step(place, schedule, retention):
    """One look, and what it asks for. A repository that cannot be read ends it before anything is done."""
    held = place.read()
    place.track(held, retention)
    if set(held.states.values()) & set(WITHOUT_STANZA):
        place.create()
        held = place.read()
    place.publish(held)
    try:
        if wanted := due(held, schedule, place.now(), place.verified()):
            held = make_room(place, held, retention, wanted.kind)
            take(place, held, wanted.kind)
            held = place.read()
            place.track(held, retention)
            report_damage(place, held.backups[-1])
    except NotDone:
        # In a full repository it matters most which backups are good.
        start_verification(place, held, schedule)
        raise
    start_verification(place, held, schedule)
    make_room(place, held, retention)


def start_verification(place, held, schedule):
    if not place.verifying() and verification_starts(held, place.verified(), schedule['verify'], place.now()):
        place.verify()


def take(place, held, kind):
    # pgBackRest would base the backup on the broken one.
    bases = [b for b in held.backups if b.database == held.current]
    if kind == 'incr' and bases and bases[-1].broken:
        kind = 'diff'
    if held.newest_full_is_absent or any(b.broken for b in [b for b in bases if b.kind == 'full'][-1:]):
        kind = 'full'
    if missing_room(held, kind, place.room()):
        place.discard_copy()
    if missing := missing_room(held, kind, place.room()):
        raise NotDone(f'not enough disk space for the {kind} backup: {missing}')
    place.backup(kind, options_of(held, kind))


def short_of_room(place, held, kind):
    """Whether the disk lacks room for WAL, or for a backup of a kind."""
    room = place.room()
    return bool(room) and (room.free < room.spare or bool(kind and missing_room(held, kind, room)))


def make_room(place, held, retention, kind=None):
    """Deletes what retention does not keep, also while no backup succeeds. Returns what is held then. kind: of a backup that is due."""
    if short_of_room(place, held, kind):
        place.discard_copy()
    room = place.room()
    if room and room.free < room.spare:
        place.clear()
    short = short_of_room(place, held, kind)
    # A running verification may find that a backup is bad, and the older ones are needed then.
    # What restores need besides is in the histories of the timelines: they are read only where something may go.
    if expired(held, {}, retention, place.now(), short) and (short or not place.verifying()):
        # A verification may have finished since the repository was read.
        held = place.read()
        fulls = [b.label for b in held.backups if b.kind == 'full']
        for label in expired(held, place.histories(held.archive) if held.archive else {}, retention, place.now(), short):
            fulls.remove(label)
            place.expire(label, len(fulls))
            held = place.read()
    if room:
        place.reserve()
    return held


def report_damage(place, backup):
    if backup.damaged:
        for file in place.damaged_files(backup):
            say(
                f'backup {backup.label} has corrupt pages, so restores skip it: database {file.database}, file {file.file}, '
                f"pages {file.pages}. Run 'doctor' to identify the table."
            )


class Backoff:
    """Waits between failed attempts, longer after each one."""

    def __init__(self):
        self.pause = PAUSE
        self.early_retries = 0

    def wait(self, reason, needs_leader=False):
        """needs_leader: whether the attempt failed because a member restarted or the cluster had no leader."""
        if needs_leader and self.early_retries < EARLY_RETRIES:
            say(f'{reason}; retrying when the cluster has a leader, or in {self.pause} s')
            if wait_until(members.has_leader, self.pause, LEADER_PAUSE):
                self.early_retries += 1
                time.sleep(LEADER_PAUSE)
                return
        else:
            say(f'{reason}; retrying in {self.pause} s')
            time.sleep(self.pause)
        self.pause = min(2 * self.pause, LONGEST_PAUSE)


def run(place, schedule, retention):
    backoff = Backoff()
    while True:
        try:
            step(place, schedule, retention)
            time.sleep(PAUSE)
            backoff = Backoff()
        except Interrupted as cause:
            backoff.wait(f'the backup was interrupted: {cause}', needs_leader=True)
        except subprocess.CalledProcessError as failure:
            reason = f'{failure.cmd[0]} {failure.cmd[-1]} exited with code {failure.returncode}'
            if failure.cmd[-1] == 'stanza-create':
                say(f'{reason}; retrying in {STANZA_PAUSE} s')
                time.sleep(STANZA_PAUSE)
            else:
                backoff.wait(reason, needs_leader=failure.cmd[-1] == 'backup' and not members.has_leader())
        except Unreadable as fault:
            backoff.wait(f'backups and retention are suspended because the repository could not be read: {fault}')
        except NotDone as fault:
            backoff.wait(str(fault))


def configured_retention():
    days = os.environ['HAPG_KEEP_DAYS']
    return Retention(int(os.environ['HAPG_KEEP_FULL']), int(days) if days else None)


def configured_times():
    names = {'full': 'HAPG_FULL', 'diff': 'HAPG_DIFFERENTIAL', 'incr': 'HAPG_INCREMENTAL', 'verify': 'HAPG_VERIFY'}
    return {kind: os.environ[name] for kind, name in names.items()}


def main():
    schedule, retention = configured_times(), configured_retention()
    if port := os.environ.get('HAPG_METRICS_PORT'):
        tell(schedule, int(port))
    threading.Thread(target=recorded_facts.maintain, args=[lambda: facts(schedule, retention)], daemon=True).start()
    run(Repository(), schedule, retention)
