"""Verifies the checksums of all backups and all archived WAL of a repository with `pgbackrest verify`.

The command exits with 0 whatever it finds, and its summary reports a file that it could not fetch like a corrupt one. Its log has the
difference, so the findings are taken from there. It also does not check whether the WAL that a backup needs is in the archive.
"""
import hashlib
import re
import subprocess
import time
from dataclasses import dataclass, field

from hapg_agent.common import pgbackrest, wal
from hapg_agent.common.pgbackrest import Unreadable, is_corrupt
from hapg_agent.repository import contents, findings
from hapg_agent.repository.contents import BAD_FILES, BAD_WAL, Backup, Holdings

INVALID = re.compile(r": (file missing|invalid checksum|invalid size) '(.+)'$")
UNREAD = re.compile(r': invalid result (.+?): \[(\d+)\] (.*)')
DUPLICATE = re.compile(r": duplicate WAL '([0-9A-F]{24})'")
SUMMARY = re.compile(r' backup: (\S+), status: ([a-z -]+), total files checked: (\d+)')
ABORTED = re.compile(r' ERROR: \[\d+\]: .*')
LATER_VERSION = re.compile(r' ERROR: \[046\]: unexpected WAL magic')
WAL_FILE = re.compile(r'/([0-9A-F]{24})-([0-9a-f]{40})')


@dataclass
class Report:
    files: dict[str, str] = field(default_factory=dict)
    """The first corrupt or missing file of each backup, by label."""
    wal: set[str] = field(default_factory=set)
    """The names of corrupt WAL files."""
    checked: set[str] = field(default_factory=set)
    """The labels of the backups whose manifest was read."""
    unknown: str = ''
    """The first reason why something could not be checked."""

    def add(self, line: str) -> None:
        """Takes a line of the log of `pgbackrest verify`."""
        if found := INVALID.search(line):
            self.corrupt(found[2], found[1])
        elif found := UNREAD.search(line):
            if is_corrupt(int(found[2]), found[3]):
                self.corrupt(found[1], found[3])
            else:
                self.incomplete(f'{found[1]} could not be read: {found[3]}')
        elif found := DUPLICATE.search(line):
            self.wal.add(found[1])
        elif (found := SUMMARY.search(line)) and int(found[3]):
            self.checked.add(found[1])
        elif LATER_VERSION.search(line):
            self.incomplete(
                'pgBackRest cannot read the WAL of a later PostgreSQL version. If an upgrade was rolled back, that WAL remains until the '
                'backups of that version expire'
            )
        elif found := ABORTED.search(line):
            self.incomplete(f'pgbackrest verify stopped with{found[0]}')

    def corrupt(self, path: str, problem: str) -> None:
        if not (segment := WAL_FILE.search(path)):
            label, _, file = path.partition('/')
            self.files.setdefault(label, f'its file {file} failed the checksum verification ({problem})')
        # Retention may have deleted a missing file. The listing of the archive decides whether a backup needs it.
        elif problem != 'file missing':
            self.wal.add(segment[1])

    def incomplete(self, reason: str) -> None:
        self.unknown = self.unknown or reason


@dataclass
class Outcome:
    faults: dict[str, dict[str, str]]
    """By label: the reasons for BAD_FILES and BAD_WAL. A reason is empty if the backup passed, and absent if that is not known."""
    wal: set[str]
    unknown: str


def execute(deadline: float, *arguments: str) -> subprocess.CompletedProcess[bytes]:
    return pgbackrest.execute(*arguments, timeout=max(deadline - time.monotonic(), 0))


def fetch(deadline: float, path: str) -> subprocess.CompletedProcess[bytes]:
    """The exit code is 1 if the file is missing."""
    return execute(deadline, *pgbackrest.QUIET, '--ignore-missing', 'repo-get', path)


def verify(report: Report, deadline: float, *options: str) -> int:
    """Runs `pgbackrest verify` and returns its exit code."""
    def parse(*logs: bytes | None) -> None:
        for line in b'\n'.join(log or b'' for log in logs).decode(errors='replace').split('\n'):
            report.add(line)

    try:
        answer = execute(deadline, '--log-level-console=info', '--log-level-stderr=off', '--verbose', *options, 'verify')
    except subprocess.TimeoutExpired as late:
        parse(late.stdout)
        raise
    parse(answer.stdout, answer.stderr)
    if answer.returncode:
        report.incomplete(f'pgbackrest verify exited with code {answer.returncode}')
    return answer.returncode


def verify_separately(report: Report, held: Holdings, deadline: float) -> None:
    """`pgbackrest verify` stops if the oldest WAL file is corrupt, because it reads the segment size from that file."""
    stopped, report.unknown = report.unknown, ''
    for name in contents.archived_files(held):
        if segment := WAL_FILE.search(name):
            answer = fetch(deadline, contents.archive_path(held) + name)
            differs = answer.returncode == 0 and digest(answer.stdout) != segment[2]
            if differs or is_corrupt(answer.returncode, answer.stderr.decode(errors='replace')):
                report.wal.add(segment[1])
            elif answer.returncode > 1:
                report.incomplete(f'WAL {segment[1]} could not be read')
    if not report.wal:
        report.incomplete(stopped)
    # Before 2.55 pgBackRest cannot verify a single backup.
    elif b'--set' in execute(deadline, 'help', 'verify').stdout:
        for backup in held.backups:
            if backup.wal[0] not in report.wal:
                verify(report, deadline, f'--set={backup.label}')


def digest(compressed: bytes) -> str:
    try:
        return hashlib.sha1(contents.decompressed(compressed), usedforsecurity=False).hexdigest()
    except Unreadable:
        return ''


def manifest_is_lost(backup: Backup, deadline: float) -> bool:
    """For a backup whose manifest pgBackRest did not load: whether both copies are bad, rather than unreachable."""
    if all(fetch(deadline, contents.manifest_path(backup.label) + suffix).returncode == 1 for suffix in ('', '.copy')):
        return True
    # This loads the manifest, and names the error in its output.
    answer = execute(deadline, f'--set={backup.label}', 'info')
    text = (answer.stdout + answer.stderr).decode(errors='replace')
    named = re.search(r'\[(Checksum|Format|JsonFormat|Crypto)Error\]', text)
    return is_corrupt(pgbackrest.CHECKSUM_ERROR if named else answer.returncode, text)


def wal_fault(backup: Backup, archived: set[str], corrupt: set[str]) -> str:
    """Why the archive cannot make a backup consistent; empty if it can."""
    first, last = backup.wal
    for number in range(wal.segment_of(first), wal.segment_of(last) + 1):
        names = sorted({wal.file_name(wal.timeline_of(end), number) for end in (first, last)})
        if not any(name in archived and name not in corrupt for name in names):
            return f"WAL {names[-1]}, which it needs, is {'corrupt' if corrupt.intersection(names) else 'missing'}"
    return ''


def check(seconds: float) -> Outcome:
    """Verifies the repository for at most so many seconds. Findings until then are valid."""
    deadline = time.monotonic() + seconds
    before = findings.read()
    report = Report()
    try:
        if verify(report, deadline) != 0:
            verify_separately(report, before, deadline)
        elif not report.unknown:
            for backup in before.backups:
                if backup.label not in report.checked and manifest_is_lost(backup, deadline):
                    report.files[backup.label] = 'its manifest is corrupt or missing'
    except subprocess.TimeoutExpired:
        report.incomplete(f'it did not finish within {seconds:.0f} s')
    archived = {segment[1] for name in contents.archived_files(before) if (segment := WAL_FILE.search(name))}
    # Retention removes a backup from this list before it deletes the files.
    remaining = {b.label for b in findings.read().backups}
    faults: dict[str, dict[str, str]] = {}
    for backup in (b for b in before.backups if b.label in remaining):
        reasons = faults[backup.label] = {BAD_WAL: wal_fault(backup, archived, report.wal) if backup.database == before.current else ''}
        if backup.label in report.checked or backup.label in report.files:
            reasons[BAD_FILES] = report.files.get(backup.label, '')
        elif not reasons[BAD_WAL]:
            report.incomplete(f'pgbackrest verify did not check {backup.label}')
    if report.unknown:
        faults = {label: {key: reason for key, reason in reasons.items() if reason} for label, reasons in faults.items()}
    return Outcome(faults, report.wal, report.unknown)
