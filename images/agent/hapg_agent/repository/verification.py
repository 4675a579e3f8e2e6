"""Verifies a repository: a trial restore of the newest usable backup (trial.py), then the checksums of all backups and WAL.

A verification passes, fails, or is inconclusive. It is inconclusive if it could not run: it then marks no backup, and the previous result
still stands.

The schedule runs it in its own process, so that a lack of memory cannot end the repository's service.
"""
import contextlib
import fcntl
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from hapg_agent.common import service
from hapg_agent.common.pgbackrest import HOME, Unreadable
from hapg_agent.common.system import Failure
from hapg_agent.repository import checksums, findings, trial
from hapg_agent.repository.contents import BAD_FILES, BAD_RESTORE, BAD_WAL, FAULTS
from hapg_agent.repository.findings import Result

NAME = 'backup-verify'
COPY = f'{HOME}/verify'
LOCK = f'{HOME}/.verify.lock'
# Deleting this file stops the trial restore. That works from another container, and on a full disk.
RUNNING = f'{COPY}/running'

# Seconds, for the trial restore and again for the checksums.
DEADLINE = int(os.environ.get('HAPG_VERIFY_DEADLINE') or 12 * 3600)
# Seconds that the trial restore gets to stop.
GRACE = 30


@dataclass
class Verdict:
    failures: list[str] = field(default_factory=list)
    unknown: list[str] = field(default_factory=list)
    """Why parts could not run."""
    corrupt_wal: set[str] = field(default_factory=set)
    replace: bool = False
    """Whether WAL after the newest backup is lost, so that only a new backup makes the present restorable."""


@contextlib.contextmanager
def lock(patience: float) -> Iterator[bool]:
    """Yields whether the lock of the verification was acquired within so many seconds."""
    deadline = time.monotonic() + patience
    with open(LOCK, 'a') as file:
        while True:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                acquired = True
            except BlockingIOError:
                acquired = False
            if acquired or time.monotonic() >= deadline:
                break
            time.sleep(0.1)
        yield acquired


def running() -> bool:
    if not os.path.exists(LOCK):
        return False
    with lock(0) as acquired:
        return not acquired


def discard_copy() -> None:
    """Frees the disk space of the trial restore, and stops it if it is running."""
    deadline = time.monotonic() + 2 * GRACE
    while os.path.exists(COPY) and time.monotonic() < deadline:
        with contextlib.suppress(FileNotFoundError):
            os.remove(RUNNING)
        with lock(0) as acquired:
            if acquired:
                shutil.rmtree(COPY, ignore_errors=True)
                return
        time.sleep(0.2)


def reason_to_stop(deadline: float, reserve: int) -> str:
    if time.monotonic() >= deadline:
        return f'the trial restore did not finish within {DEADLINE} s'
    if not os.path.exists(RUNNING):
        return 'the trial restore was stopped because backups or WAL need its disk space'
    free = shutil.disk_usage(HOME).free
    if free < reserve and os.listdir(f'{COPY}/data'):
        return f'the trial restore was stopped: {free >> 20} MB are free on the disk, and {reserve >> 20} MB are reserved for WAL'
    return ''


def start_module(module: str, *arguments: str, **options: Any) -> subprocess.Popen[bytes]:
    """The process runs the same code as this one, which a job has brought in a zip archive."""
    environment = os.environ | {'PYTHONPATH': str(Path(__file__).parents[2])}
    return subprocess.Popen([sys.executable, '-m', module, *arguments], env=environment, cwd='/', **options)


def start() -> subprocess.Popen[bytes]:
    return start_module(__name__)


def supervise(reserve: int) -> tuple[str, str]:
    """Runs the trial restore. Returns its output, and why it was stopped or else its standard error."""
    deadline = time.monotonic() + DEADLINE
    stopped = ''
    options = {'stdout': subprocess.PIPE, 'stderr': subprocess.PIPE, 'start_new_session': True}
    with start_module(trial.__name__, COPY, str(reserve), **options) as process:
        try:
            while not stopped:
                try:
                    output, error = process.communicate(timeout=1)
                    return output.decode(errors='replace'), ' '.join(error.decode(errors='replace').split())[-500:]
                except subprocess.TimeoutExpired:
                    stopped = reason_to_stop(deadline, reserve)
        finally:
            with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
                os.killpg(process.pid, signal.SIGTERM)
                process.wait(GRACE)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
    return '', stopped


def trial_restore(verdict: Verdict) -> Result:
    # WAL has precedence on this disk: a tenth of it stays free, or 10 GB.
    reserve = min(shutil.disk_usage(HOME).total // 10, 10 << 30)
    shutil.rmtree(COPY, ignore_errors=True)
    try:
        for directory in ('data', 'tablespaces', 'run'):
            os.makedirs(f'{COPY}/{directory}', 0o700)
        open(RUNNING, 'w').close()
        output, problem = supervise(reserve)
    except OSError as fault:
        output, problem = '', f'the trial restore could not start: {fault}'
    finally:
        shutil.rmtree(COPY, ignore_errors=True)
    restored = json.loads(output or '{}')
    outcome, message = restored.get('outcome', 'unknown'), restored.get('message') or problem or 'the trial restore exited without a result'
    if outcome == 'unknown':
        verdict.unknown.append(message)
    elif outcome != 'passed':
        verdict.failures.append(message)
        verdict.replace = outcome == 'lost-wal'
    if outcome in FAULTS:
        findings.note(restored['backup'], outcome, f'its verification failed: {message}')
    return restored


def verify_checksums(verdict: Verdict) -> None:
    """Only new findings fail the verification. Known ones are reported as bad backups and as gaps in the archive."""
    held = findings.read()
    outcome = checksums.check(DEADLINE)
    for backup in held.backups:
        reasons = outcome.faults.get(backup.label, {})
        for key, reason in reasons.items():
            if bool(reason) != bool(backup.annotations.get(key)):
                findings.note(backup.label, key, reason)
                if reason:
                    verdict.failures.append(f'backup {backup.label} is bad: {reason}')
        # The file that made the trial restore fail has been repaired.
        if reasons == {BAD_FILES: '', BAD_WAL: ''} and backup.annotations.get(BAD_FILES) and backup.annotations.get(BAD_RESTORE):
            findings.note(backup.label, BAD_RESTORE, '')
    if new := sorted(outcome.wal - verdict.corrupt_wal):
        verdict.failures.append(f'WAL {new[0]} is corrupt' + (f', and so are {len(new) - 1} later files' if new[1:] else ''))
        verdict.replace |= bool(held.restorable) and new[-1] > held.restorable[-1].wal[1]
    if outcome.unknown:
        verdict.unknown.append(f'the checksum verification is incomplete: {outcome.unknown}')
    verdict.corrupt_wal = outcome.wal | (verdict.corrupt_wal if outcome.unknown else set())


def verify(last: Result | None) -> Result:
    started = int(time.time())
    verdict = Verdict(corrupt_wal=set(last.get('corruptWal', []) if last else []))
    with contextlib.suppress(Unreadable):
        # The trial restore chooses its backup by the annotations. If the repository is unreadable, both parts report that.
        findings.publish(findings.read())
    restored = trial_restore(verdict)
    try:
        verify_checksums(verdict)
        findings.publish(findings.read())
    except Unreadable as fault:
        verdict.unknown.append(f'the checksums were not verified: {fault}')
    result: Result = {
        'ok': not verdict.failures and not verdict.unknown,
        'message': '; '.join(verdict.failures + verdict.unknown),
        'trialPassed': restored.get('outcome') == 'passed',
        'recovered': restored.get('recovered', ''),
        'started': started,
        'recoveredAt': restored.get('recoveredAt'),
        'target': restored.get('target', ''),
        'heartbeats': restored.get('heartbeats'),
        'ended': int(time.time()),
        'conclusive': bool(verdict.failures) or not verdict.unknown,
        'corruptWal': sorted(verdict.corrupt_wal),
        'replace': verdict.replace,
    }
    if not result['conclusive']:
        result['previous'] = findings.conclusive(last)
        result['inconclusiveSince'] = last.get('inconclusiveSince', started) if last else started
    return result


def run() -> Result:
    """Stores the result, and returns it."""
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    # The schedule takes the lock for a moment to see whether a verification is running.
    with lock(2) as acquired:
        if not acquired:
            raise Failure('another verification is in progress', 'locked')
        result = verify(findings.last_result())
        try:
            findings.store(findings.RESULT, json.dumps(result))
        except OSError as error:
            service.log(NAME, f'could not store the result: {error}')
    return result


if __name__ == '__main__':
    try:
        print(json.dumps(run()))
    except Failure as failure:
        sys.exit(f'{NAME}: {failure}')
