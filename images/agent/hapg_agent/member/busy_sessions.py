"""Lowers the CPU priority of sessions that compete for saturated CPUs.

With equal priorities, enough busy sessions starve Patroni and the health check, and Swarm replaces a working leader. The priority applies
only within the container. A process cannot regain it without privileges, so only a session that mostly waits for a CPU is affected.
"""
import contextlib
import os
import re
import time
from pathlib import Path

from hapg_agent.common import service

TASK = 'busy-sessions'
INTERVAL = 5
# The share of an interval for which a session has been ready to run, but had no CPU.
STARVED = 0.75
LOWEST_PRIORITY = 19
# The titles of network sessions contain the client's port. Patroni's own sessions use the Unix socket.
SESSION = re.compile(rb'postgres: (?!.*walsender ).*(\(\d+\)|parallel worker)')


def waiting_times() -> dict[int, float]:
    """Returns for how many seconds each process of the container has waited for a CPU."""
    times = {}
    for pid in filter(str.isdecimal, os.listdir('/proc')):
        with contextlib.suppress(OSError), open(f'/proc/{pid}/schedstat', 'rb', buffering=0) as file:
            times[int(pid)] = int(file.read().split()[1]) / 1e9
    return times


def lower(pid: int) -> bool:
    """Returns whether the process is a session that still had its priority."""
    with contextlib.suppress(OSError):
        if os.getpriority(os.PRIO_PROCESS, pid) < LOWEST_PRIORITY and SESSION.match(Path(f'/proc/{pid}/cmdline').read_bytes()):
            os.setpriority(os.PRIO_PROCESS, pid, LOWEST_PRIORITY)
            return True
    return False


def watch() -> None:
    before: dict[int, float] = {}
    while True:
        now = waiting_times()
        starved = [pid for pid in now.keys() & before.keys() if now[pid] - before[pid] > STARVED * INTERVAL]
        if count := sum(map(lower, starved)):
            service.log(TASK, f'lowered the CPU priority of {count} sessions, because the CPUs are saturated')
        before = now
        time.sleep(INTERVAL)
