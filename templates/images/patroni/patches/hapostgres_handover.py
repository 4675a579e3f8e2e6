"""How a leader hands over to the next one: Patroni sleeps for fixed times where this looks whether it may go on."""
import contextlib
import logging
import os
import threading
import time
from typing import Any

import psutil
import urllib3
from patroni import thread_pool

# Docker Engine kills its containers 10 s after it begins to stop. The rest of that time is needed to release the lock.
CHECKPOINT_SECONDS = 5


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
    """How long a member may take to answer a replica that wants to lead.

    All are asked at once, and Patroni gives each two seconds. The former leader is most often the one that is gone: it gets one to
    take the connection.
    """
    former = ha.old_cluster.leader
    return urllib3.Timeout(connect=1, read=2) if former and former.name == member.name else 2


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
        time.sleep(1 if late else 0.1)
        # An unreachable replica delays each check by seconds, so the limit is a time and not a number of checks.
        late = time.monotonic() >= end
        if ha.is_failover_possible(cluster_lsn=cluster_lsn):
            end_replication(ha.state_handler.is_running())
            return True
        # Without PostgreSQL Patroni gives up the lock, whoever has what; the replicas find out among themselves. And where its stop has a
        # limit, the time for it begins after this.
        if not ha.state_handler.is_running() or (late and ha.primary_stop_timeout()):
            return False


def end_replication(postmaster):
    """Ends the connections of replicas to a PostgreSQL that shuts down; it has no others left."""
    # A process can exit at any moment. No failure here may prevent the release of the lock.
    optional = contextlib.suppress(psutil.Error, OSError)
    with optional:
        for process in postmaster.children() if postmaster else ():
            with optional:
                if 'walsender ' in ' '.join(process.cmdline()):
                    process.terminate()


def wait(dcs):
    """Returns as soon as a member has the leader's lock, and after two seconds, Patroni's own time, at the latest."""
    end = time.monotonic() + 2
    while time.monotonic() < end:
        time.sleep(0.1)
        try:
            if not dcs.get_cluster().is_unlocked():
                return
        except Exception:
            # Who called asks etcd next, and deals with its loss.
            pass
