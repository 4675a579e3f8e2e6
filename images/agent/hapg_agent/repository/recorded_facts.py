"""Keeps a repository's facts in a file, which 'status' reads through the pgBackRest server. Without the file, 'status' starts a job."""
import contextlib
import json
import os
import time
from collections.abc import Callable
from pathlib import Path

from hapg_agent.common import pgbackrest
from hapg_agent.common.pgbackrest import Unreadable
from hapg_agent.repository.findings import RESULT

# A verification needs all of /tmp for one WAL segment.
FILE = Path('/dev/shm/facts.json')
# Seconds between two updates, each of which lists the whole archive, and before a failed update is repeated.
INTERVAL = 300
RETRY = 15


def inputs() -> tuple[bool, float]:
    """Whether the repository rejects writes, and the time of the last verification. A change of either invalidates the file."""
    return pgbackrest.is_stopped(), os.path.getmtime(RESULT) if os.path.exists(RESULT) else 0


def update(facts: Callable[[], object]) -> bool:
    # The job that replaces a missing file reports the error.
    with contextlib.suppress(Unreadable, OSError, ValueError):
        FILE.with_suffix('.new').write_text(json.dumps({'expires': time.time() + 2 * INTERVAL, 'facts': facts()}))
        FILE.with_suffix('.new').replace(FILE)
        return True
    FILE.unlink(missing_ok=True)
    return False


def maintain(facts: Callable[[], object]) -> None:
    recorded, due = None, 0.0
    while True:
        if (current := inputs()) != recorded:
            FILE.unlink(missing_ok=True)
            recorded, due = current, 0
        if not current[0] and time.monotonic() >= due:
            pause = INTERVAL if update(facts) else RETRY
            due = time.monotonic() + pause
        time.sleep(0.5)
