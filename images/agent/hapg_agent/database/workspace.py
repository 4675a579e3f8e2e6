"""The directory of the private copy, and the progress of the job that uses it."""
import contextlib
import os
import shutil
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

from hapg_agent.common import disk
from hapg_agent.common.server import IsolatedServer
from hapg_agent.common.system import Failure, background
from hapg_agent.storage import directory

# The member's directory is not mounted at its usual path, because replaying CREATE TABLESPACE would then overwrite the member's files.
MOUNT = Path('/mnt')
ROOT = MOUNT / directory.WORKSPACE
DATA = ROOT / 'data'
RECORD = ROOT / 'recovered.json'
# No library is preloaded, so no scheduler starts. A copy that was not flushed is discarded after a reboot.
SETTINGS = {'fsync': 'off', 'archive_mode': 'off', 'max_worker_processes': '0', 'huge_pages': 'off', 'wal_recycle': 'off'}


def hold() -> None:
    ROOT.mkdir(0o700, exist_ok=True)
    directory.lock(ROOT, 'the job of an earlier attempt has not stopped yet')


def clear() -> None:
    """Keeps the directory, which carries the lock."""
    RECORD.unlink(missing_ok=True)
    for path in ROOT.iterdir():
        if path.is_dir():
            disk.remove(path)
        else:
            path.unlink()


def remove() -> None:
    hold()
    clear()
    ROOT.rmdir()


def server(superuser: str) -> IsolatedServer:
    """The server of the recovered copy. pg_dump locks every table in one transaction."""
    # A killed job leaves the ID of a process in another container.
    (DATA / 'postmaster.pid').unlink(missing_ok=True)
    limits = {'max_connections': '20', 'max_locks_per_transaction': '8192', 'shared_buffers': '32MB'}
    return IsolatedServer(int((DATA / 'PG_VERSION').read_text()), DATA, superuser, SETTINGS | limits)


def check_space(reserve: int) -> None:
    if (free := shutil.disk_usage(MOUNT).free) < reserve:
        raise Failure(f"only {free >> 20} MB are free on the member's disk, and {reserve >> 20} MB must stay free", 'space')


def kill_descendants(process: int) -> None:
    for child in map(int, disk.read(Path(f'/proc/{process}/task/{process}/children')).split()):
        with contextlib.suppress(ProcessLookupError):
            os.kill(child, signal.SIGSTOP)
            kill_descendants(child)
            os.kill(child, signal.SIGKILL)


@contextlib.contextmanager
def limited(reserve: int) -> Iterator[None]:
    """Interrupts the block before it fills the disk. The plan cannot tell how much the WAL writes."""
    def check(*_: object) -> None:
        try:
            check_space(reserve)
        except Failure:
            # The workers of pgBackRest would keep writing without their parent.
            kill_descendants(os.getpid())
            raise
        signal.setitimer(signal.ITIMER_REAL, 0.2)

    signal.signal(signal.SIGALRM, check)
    check()
    try:
        yield
    finally:
        signal.signal(signal.SIGALRM, signal.SIG_IGN)


@contextlib.contextmanager
def activity(describe: Callable[[], str]) -> Iterator[None]:
    """hapg periodically shows the last line of the job's log."""
    finished = threading.Event()

    def report() -> None:
        while not finished.is_set():
            print(describe(), file=sys.stderr, flush=True)
            finished.wait(5)

    reporting = background(report)
    try:
        yield
    finally:
        finished.set()
        reporting.result()
