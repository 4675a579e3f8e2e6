"""Proves before a promotion that the member has every acknowledged commit.

Patroni compares positions before it takes the lock, while the replicas can still confirm commits of the former leader. The member that
holds the lock therefore compares them again, after enough voters have stopped receiving. It then records itself as the leader.
"""
import contextlib
import json
import logging
import os
import signal
import time
from collections.abc import Callable
from concurrent import futures
from pathlib import Path
from typing import Any

import urllib3  # type: ignore[import]
from hapg_agent.common import history
from hapg_agent.common.system import Json
from hapg_agent.election.record import MEMBERS
from hapg_agent.election.voters import Voters
from hapg_agent.patches import hapostgres_handover, hapostgres_synchronous, hapostgres_timelines, hapostgres_voters
from patroni import global_config, psycopg, thread_pool  # type: ignore[import]
from patroni.exceptions import PostgresConnectionException  # type: ignore[import]
from patroni.postgresql.config import parse_dsn  # type: ignore[import]

POLL = 0.02
# Entries of a member's status: the revision of the lock for which it has left the former leader, and whether its position is complete.
DETACHED, REPLAYED = 'detached_for', 'wal_replayed'
# After a restart, which Patroni does not always notice, a standby's position is too low until it streams or waits for more WAL.
AT_END_OF_WAL = """
SELECT pg_last_wal_receive_lsn() IS NOT NULL
  OR EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')"""
SOURCES = """
SELECT pg_is_in_recovery(), current_setting('primary_conninfo'),
  (SELECT pid FROM pg_stat_activity WHERE backend_type = 'walreceiver'), (SELECT conninfo FROM pg_stat_wal_receiver)"""

# Whether an operator has selected this member in a failover, which may lose commits.
_is_forced = False


def note_request(failover: Any, name: str) -> None:
    """Runs when the member has taken the lock, before Patroni deletes the request."""
    global _is_forced
    _is_forced = bool(failover and failover.candidate == name and not failover.leader)


def is_detached(query: Callable[[str], Any], permitted: Json) -> bool:
    """Whether the server is a standby that can receive WAL only from the permitted address.

    PostgreSQL applies a new primary_conninfo only after it has replayed the received WAL, so this function stops the WAL receiver.
    """
    def is_other(conninfo: str) -> bool:
        # hapostgres_addresses.add_last repeats the host's name.
        return bool(conninfo) and set((parse_dsn(conninfo) or {}).get('host', '').split(',')) != {permitted.get('host')}

    is_standby, configured, receiver, connected = query(SOURCES)[0]
    if not is_standby or is_other(configured):
        return False
    if receiver and is_other(connected):
        with contextlib.suppress(ProcessLookupError):
            os.kill(receiver, signal.SIGTERM)
    # The address of a receiver is unknown while it connects.
    return not receiver or bool(connected) and not is_other(connected)


def promise(handler: Any) -> Json:
    """Runs before the REST API reads the member's position. Patroni's loop follows only the holder of this lock or of a later one."""
    ha = handler.server.patroni.ha
    cluster = ha.cluster
    status: Json = {DETACHED: None, REPLAYED: False}
    if ha._async_executor.scheduled_action == 'promote' or (ha.state_handler.role, ha.state_handler.state) != ('replica', 'running'):
        return status
    with contextlib.suppress(psycopg.Error, PostgresConnectionException):
        is_asked = cluster and cluster.leader and not cluster.sync.is_empty and cluster.leader.name != cluster.sync.leader
        if is_asked and is_detached(handler.query, cluster.leader.conn_kwargs() if cluster.leader.conn_url else {}):
            status[DETACHED] = cluster.leader.version
        status[REPLAYED] = handler.query(AT_END_OF_WAL)[0][0]
    return status


def ask(ha: Any, member: Any) -> Json:
    try:
        return json.loads(ha.patroni.request(member, timeout=hapostgres_handover.patience(ha, member), retries=0).data)
    except (OSError, ValueError, urllib3.exceptions.HTTPError):
        return {}


def is_ahead(ha: Any, member: Any, status: Json) -> bool | None:
    """Whether the member has WAL that the candidate lacks. Returns None unless it is a standby that has replayed its own WAL."""
    # patroni.ha imports this module.
    from patroni.ha import _MemberStatus  # type: ignore[import]

    if status.get('state') != 'running' or 'xlog' not in status or not status.get(REPLAYED, True):
        return None
    other = _MemberStatus.from_api_response(member, status)
    return hapostgres_timelines.is_ahead(ha, other, ha.state_handler.last_operation()) if other.in_recovery else None


def detach(postgresql: Any, end: float) -> bool:
    """The WAL receiver flushes its WAL when it exits, so the candidate's position is then final and durable."""
    postgresql.config.write_recovery_conf(postgresql.config.build_recovery_params(None))
    postgresql.config.write_postgresql_conf()
    postgresql.query('SELECT pg_reload_conf()')
    while not is_detached(postgresql.query, {}):
        if time.monotonic() > end:
            return False
        time.sleep(POLL)
    postgresql.reset_cluster_info_state(None)
    return True


def has_every_commit(ha: Any) -> bool:
    """Polls each member separately, because the former leader and other members may be unreachable."""
    sync, lock, name = ha.cluster.sync, ha.cluster.leader.version, ha.state_handler.name
    end = time.monotonic() + ha.patroni.config['retry_timeout']
    if not detach(ha.state_handler, end):
        return False
    voters, covered, has_stopped = hapostgres_voters.recorded(sync), {name}, False
    members = [member for member in ha.cluster.members if member.api_url and member.name in sync.members]
    # Each request, and whether the former leader had stopped before it was sent.
    requests: dict[str, tuple[futures.Future[Json], bool]] = {}
    while sync.leader not in covered and not voters.are_represented_by(covered):
        remaining = [member for member in members if member.name not in covered]
        if not remaining or time.monotonic() > end:
            return False
        for member in remaining:
            if member.name not in requests:
                requests[member.name] = thread_pool.get_executor().submit(ask, ha, member), has_stopped
        time.sleep(POLL)
        for member in (member for member in remaining if requests[member.name][0].done()):
            response, is_final = requests.pop(member.name)
            status = response.result()
            # During an update, a member with the image of an earlier release cannot promise anything. Its position must suffice.
            has_left = status.get('role') == 'replica' and status.get(DETACHED, lock) == lock
            has_stopped |= member.name == sync.leader and (has_left or status.get('role') == 'demoted')
            if (ahead := is_ahead(ha, member, status)) is False and (is_final or has_left):
                covered.add(member.name)
            elif ahead and not voters.are_represented_by(set(voters.names) - {member.name}):
                logging.info('%s has later WAL than this member', member.name)
                return False
    return True


def announcement(ha: Any, gives_up: bool) -> list[Json]:
    others = [name for name in global_config.get(MEMBERS) or [] if name != ha.state_handler.name]
    return hapostgres_voters.operations(ha).announce(history.latest_timeline(Path(ha.state_handler.data_dir)) + 1, others, gives_up)


def inherit_voters(ha: Any) -> Voters | None:
    """Returns None if the member may lack acknowledged commits."""
    sync, name = ha.cluster.sync, ha.state_handler.name
    voters = hapostgres_voters.recorded(sync)
    # A standby cluster does not maintain the key.
    if ha.state_handler.role == 'standby_leader':
        return Voters()
    if sync.is_empty:
        return None if _is_forced else Voters()
    if sync.leader == name:
        return voters
    # The former leader has every commit, so it replaces this member as a voter.
    return Voters.of(voters.names - {name} | {sync.leader}, voters.copies) if has_every_commit(ha) else None


def claim(ha: Any) -> bool:
    """Runs after the member has taken the lock, and returns whether it may be promoted."""
    if not ha.has_lock(False):
        return False
    if not ha.is_synchronous_mode():
        ha.disable_synchronous_replication()
        return bool(hapostgres_voters.transact(ha, announcement(ha, _is_forced)))
    inherited = inherit_voters(ha)
    if inherited is None and not _is_forced:
        logging.warning('Releasing the lock, because too few voters have confirmed that this member has every commit')
        ha.release_leader_key_voluntarily()
        return False
    voters = Voters.of(inherited.names | hapostgres_synchronous.expected(ha), inherited.copies) if inherited else Voters()
    if not hapostgres_voters.write(ha, ha.cluster.sync, voters, *announcement(ha, gives_up=inherited is None)):
        return False
    hapostgres_synchronous.prepare_promotion(ha, voters)
    return True
