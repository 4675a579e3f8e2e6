"""How a leader hands over to the next one: Patroni sleeps for fixed times where this looks whether it may go on."""
import contextlib
import logging
import os
import threading
import time
from typing import Any

from hapg_agent.common import etcd
from hapg_agent.election.record import RELEASED
import psutil
import urllib3
from patroni import global_config, thread_pool

# Docker Engine kills its containers 10 s after it begins to stop. The rest of that time is needed to release the lock.
CHECKPOINT_SECONDS = 5
# Seconds between two reads of the lock. Patroni answers them from its cache of etcd's keys.
LOCK_POLL = 0.02
# Seconds between two loops while the cluster has no leader.
ELECTION_POLL = 0.5
CRASH_RECOVERY = 'doing crash recovery in a single user mode'

_leaderless_since: float | None = None


def shut_down(patroni):
    """Stops PostgreSQL, while Patroni goes on answering that this member no longer leads.

    Patroni itself stops answering first. Then proxies and replicas wait for an answer that does not come: the proxies before they lead
    anybody to the next leader, the replicas before one of them becomes it. The answer stays for as long as a proxy takes to believe it.

    Commands are refused from now on: a restart would bring a former leader back that takes writes, beside the next one.
    """
    patroni.api.check_access = lambda request, **_: request.send_error(503, 'This member is being stopped')
    led = patroni.ha.is_leader()
    end = time.monotonic() + float(os.environ.get('HAPG_PROXY_NOTICE', 0))
    stopped = threading.Event()
    if led and patroni.ha.primary_stop_timeout() and not patroni.ha.is_paused():
        # The threads of the pool already exist. Starting a new one could fail.
        thread_pool.get_executor().submit(abort_slow_checkpoint, patroni.ha, stopped)
    try:
        patroni.ha.shutdown()
    finally:
        stopped.set()
    if led:
        time.sleep(max(0, end - time.monotonic()))


def abort_slow_checkpoint(ha: Any, stopped: threading.Event) -> None:
    """Kills a leader that stops slowly if a synchronous replica can take over. Patroni then releases the lock."""
    if stopped.wait(CHECKPOINT_SECONDS):
        return
    postgresql = ha.state_handler
    if not (postmaster := postgresql.is_running()) or not ha.is_failover_possible():
        return
    if postgresql.controldata().get('Database cluster state') in ('in production', 'shutting down'):
        logging.warning('The shutdown checkpoint takes more than %d s. Killing PostgreSQL to release the leader lock.', CHECKPOINT_SECONDS)
        postmaster.signal_kill()


def patience(ha, member):
    """Returns the timeout for a candidate's request to a member. Patroni's own timeout is two seconds.

    The former leader is the member that is most likely to be gone, so it has one second to accept the connection. If the replicas have
    released its lock, they have already waited for it.
    """
    former = ha.old_cluster.leader
    if not former or former.name != member.name:
        return 2
    marker = ha.dcs._client._kv_cache.get(etcd.encode(ha.dcs.client_path(RELEASED)))
    is_released = marker and etcd.decode(marker['value']) == former.version
    return urllib3.Timeout(connect=0.05 if is_released else 1, read=2)


def until_next_loop(ha: Any, seconds: float) -> float:
    """Shortens Patroni's pause for the first seconds without a leader. Its watch of etcd can miss the next leader while it reconnects.

    If all hosts start, the members become ready one after the other. An election is then repeated sooner, and a leader in crash recovery
    notices sooner that a replica can take over.
    """
    global _leaderless_since
    is_recovering = ha._async_executor.scheduled_action == CRASH_RECOVERY and ha.is_leader()
    if not ha.cluster or ha.is_paused() or not (ha.cluster.is_unlocked() or is_recovering):
        _leaderless_since = None
        return seconds
    _leaderless_since = _leaderless_since or time.monotonic()
    return min(seconds, ELECTION_POLL) if time.monotonic() < _leaderless_since + ha.dcs.ttl else seconds


def state_of_silent(patroni):
    """The state of a PostgreSQL that runs, as far as Patroni knows, and does not answer: it is busy, or has crashed.

    Patroni finds out about a crash in its next loop, which begins now.
    """
    if patroni.postgresql.is_running():
        return 'unknown'
    patroni.ha.wakeup()
    return 'crashed'


def prepare(ha, cluster_lsn):
    """Waits until a replica that may lead has all WAL up to this position of a leader that has written its last; returns whether one has.

    The last WAL file is filled up with 16 MB of zeros when WAL is archived, and takes its time on the way to the replicas. PostgreSQL itself
    may run on for longer, until that file is archived: who asks only once waits for the archive too.

    PostgreSQL also waits for replicas that lack the end of the WAL, for one that is frozen until `wal_sender_timeout`, and commits on the
    next leader may wait for this member to follow. The next leader has what they lack, so their connections are ended.
    """
    end = time.monotonic() + 1
    late = False
    while True:
        # An unreachable replica delays each check by seconds, so the limit is a time and not a number of checks.
        late = time.monotonic() >= end
        # The position is the start of the shutdown checkpoint, and a replica must have that record too.
        if ha.is_failover_possible(cluster_lsn=cluster_lsn + 1):
            end_replication(ha.state_handler.is_running())
            return True
        # Without PostgreSQL Patroni gives up the lock, whoever has what; the replicas find out among themselves. And where its stop has a
        # limit, the time for it begins after this.
        if not ha.state_handler.is_running() or (late and ha.primary_stop_timeout()):
            return False
        time.sleep(1 if late else 0.05)


def end_replication(postmaster):
    """Ends the connections of replicas to a PostgreSQL that shuts down; it has no others left."""
    # A process can exit at any moment. No failure here may prevent the release of the lock.
    optional = contextlib.suppress(psutil.Error, OSError)
    with optional:
        for process in postmaster.children() if postmaster else ():
            with optional:
                if 'walsender ' in ' '.join(process.cmdline()):
                    process.terminate()


def wait_as_former_leader(ha: Any) -> None:
    """Keeps Patroni's two seconds unless the next leader needs this member for its commits. A restart would compete with the promotion."""
    others = [member for member in ha.cluster.members if member.name != ha.state_handler.name]
    eligible = sum(member.is_running and not member.nosync and not member.replicatefrom for member in others)
    if eligible > global_config.synchronous_node_count:
        time.sleep(2)
    else:
        wait(ha.dcs)


def wait(dcs):
    """Returns as soon as a member has the leader's lock, and after two seconds, Patroni's own time, at the latest."""
    end = time.monotonic() + 2
    while time.monotonic() < end:
        time.sleep(LOCK_POLL)
        try:
            if not dcs.get_cluster().is_unlocked():
                return
        except Exception:
            # Who called asks etcd next, and deals with its loss.
            pass
