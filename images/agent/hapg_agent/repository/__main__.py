"""Usage: python3 -m hapg_agent.repository DELAY

Runs the pgBackRest server, the guard of the archive's owner, and the schedule. The container stops if one of them ends.
The schedule starts after DELAY seconds.
"""
import os
import signal
import sys
import time
from concurrent.futures import FIRST_COMPLETED, Future, wait
from typing import Any

from hapg_agent.common import pgbackrest, service
from hapg_agent.common.system import background
from hapg_agent.repository import owner, schedule

NAME = 'backup-repository'


def run_schedule(delay: float) -> None:
    time.sleep(delay)
    while pgbackrest.is_stopped():
        time.sleep(0.5)
    schedule.main()


def main(delay: float) -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    if swarm := owner.own_swarm():
        # No member may write before the repository is known to belong to this cluster.
        owner.allow(None)
    else:
        service.log(NAME, "archive ownership is not checked because 'docker stack deploy' does not provide the swarm ID. "
                    'Make sure that no other cluster writes to this repository.')
        owner.allow(owner.OURS)
    server = pgbackrest.start('server', pass_fds=[int(os.environ['HAPG_LOCK_DESCRIPTOR'])])
    tasks: list[Future[Any]] = [background(server.wait), background(run_schedule, delay)]
    if swarm:
        tasks.append(background(owner.guard, swarm))
    try:
        # Only the server's task can end without an exception.
        status = wait(tasks, return_when=FIRST_COMPLETED).done.pop().result()
    finally:
        # The server closes its connections. A backup that is interrupted stays due.
        server.terminate()
    sys.exit(f'{NAME}: the pgBackRest server exited with code {status}')


main(float(sys.argv[1]))
