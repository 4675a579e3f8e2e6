"""Usage: python3 -m hapg_agent.member DATA_DIRECTORY

Each task has its own thread, so that a hung disk or an unresponsive repository does not delay the checks of the postmaster.
"""
import sys
from pathlib import Path

from hapg_agent.common import pgbackrest, service
from hapg_agent.member import busy_sessions, heartbeat, postmaster, rejoin


def main(data: Path) -> None:
    service.keep_running('rejoin', lambda: rejoin.watch(data), rejoin.INTERVAL)
    service.keep_running(busy_sessions.TASK, busy_sessions.watch, busy_sessions.INTERVAL)
    if pgbackrest.CONFIGURATION.exists():
        service.keep_running('heartbeat', lambda: heartbeat.write_always(data), 10)
    postmaster.main(str(data))


main(Path(sys.argv[1]))
