"""Lets the service of a repository query the members, and finds out whether one of them interrupted a backup."""
import contextlib
import time
from typing import NamedTuple

from hapg_agent.common import pgbackrest, sql
from hapg_agent.common.heartbeat import MONITOR
from hapg_agent.common.system import SECRETS, TIME_SCALE, Failure, in_parallel, secret

# Seconds that a member gets to return after a failed backup.
RETURN_LIMIT = 30 * TIME_SCALE

# A crash of one backend restarts all processes except the postmaster.
STATE = "SELECT NOT pg_is_in_recovery(), backend_start FROM pg_stat_activity WHERE backend_type = 'checkpointer'"


class Member(NamedTuple):
    is_leader: bool
    started: str


# The members that responded, by host name, in the order in which pgBackRest tries them.
Members = dict[str, Member]


def settings(name: str) -> list[str]:
    """The values of the pgBackRest options whose names match a regular expression."""
    return list(pgbackrest.settings(name).values())


def query(script: str, host: str = '', role: str = 'any') -> list[list[str]]:
    """Without a host, uses the first member that has the role, which is a value of libpq's target_session_attrs."""
    try:
        password = secret('monitor_password')
    except OSError as fault:
        raise Failure(f'could not read the monitor password: {fault}') from fault
    server = sql.Endpoint(
        host=host or ','.join(settings(r'pg\d+-host')), port=settings('pg1-port')[0], target_session_attrs=role,
        user=MONITOR, dbname=MONITOR, password=password, appname='backup-schedule', connect_timeout=str(3 * TIME_SCALE),
        sslmode='verify-full', sslrootcert=f'{SECRETS}/ca.crt',
        # Neither a missing synchronous replica nor a lock may delay a backup for long.
        options=sql.options(14, 'synchronous_commit=off', 'lock_timeout=5s', 'client_min_messages=warning', 'TimeZone=UTC'),
    )
    return server.rows(script, timeout=20)


def observe() -> Members:
    def read(host: str) -> Member | None:
        with contextlib.suppress(Failure):
            for is_leader, started in query(STATE, host):
                return Member(is_leader == 't', started)
        return None

    hosts = settings(r'pg\d+-host')
    return {host: member for host, member in zip(hosts, in_parallel(read, hosts), strict=True) if member}


def leader(members: Members) -> str | None:
    return next((host for host, member in members.items() if member.is_leader), None)


def has_leader() -> bool:
    return leader(observe()) is not None


def sources(members: Members) -> list[str]:
    """The members that a backup uses: the leader, and the first replica if backups read from a replica."""
    if not (primary := leader(members)):
        return []
    replicas = [host for host, member in members.items() if not member.is_leader]
    return [primary, *(replicas[:1] if settings('backup-standby') else [])]


def name(host: str) -> str:
    return host.partition('.')[0]


def interruption(before: Members) -> str:
    """What happened to the members of a failed backup since it started. Empty if there is no evidence of an interruption."""
    if not (used := sources(before)):
        return ''
    deadline = time.monotonic() + RETURN_LIMIT
    while True:
        after = observe()
        successor = leader(after)
        if successor and successor != used[0]:
            return f'the leader changed from {name(used[0])} to {name(successor)}'
        if (successor and all(host in after for host in used)) or time.monotonic() >= deadline:
            break
        time.sleep(1)
    for host in used:
        if host not in after:
            return f'{name(host)} stopped accepting connections'
        if after[host].started != before[host].started:
            return f'PostgreSQL on {name(host)} restarted'
    return ''
