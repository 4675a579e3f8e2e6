"""Ends a PostgreSQL server that takes no new connection, so that Patroni starts it again or another member takes over; and a leader's
container where its disk has stopped.

Patroni asks over a session that is open already. Such sessions go on when the postmaster is stopped or hangs, so Patroni sees a healthy
server that nobody can log in to. This program makes a new connection and asks for TLS, which a forked process refuses on a unix socket
before anything else: "too many clients", "starting up" and a failed fork are answers too. No login, no slot of max_connections.

It acts only where all of this holds: the server had finished its start and was not stopping; no connection was answered for PATIENCE
seconds, nor another one after it; the postmaster used no processor time meanwhile, so it is not just busy; this program was not held up
itself, so the machine is not just overloaded; and Patroni says that the cluster is not in maintenance mode.

A disk that has stopped holds up every commit, and Patroni sees nothing of it: it reads, from memory, and renews its lock in etcd. Processes
that wait for such a disk cannot be killed, and Patroni would wait for them. So Patroni itself is ended, and the container with it. The
election then replaces it like any killed leader. If no replica runs, the leader waits for its disk.

If the postmaster crashes, the program tells Patroni immediately. Patroni would otherwise notice the crash at a proxy's next health check.
"""
import contextlib
import os
import select
import signal
import socket
import threading
import time

from hapg_agent.common import service, tls
from hapg_agent.common.patroni import Api
from hapg_agent.common.postmaster import SSL_REQUEST, Server
from hapg_agent.common.system import Failure

# Seconds. A stopped server is ended 3 to 20 s after its last answer, and Patroni notices a dead one within loop_wait.
PAUSE = 3
PATIENCE = 15
SECOND_TRY = 2

# Looks, one in PAUSE seconds, in which the disk has not written a single page.
STUCK = 5

# States of a replica's PostgreSQL.
RUNNING = ('running', 'streaming')


class Disk(threading.Thread):
    """Writes a page each second as PostgreSQL writes WAL: into a file that has its size already, and without its times."""

    def __init__(self, data: str) -> None:
        super().__init__(daemon=True)
        self.path = os.path.join(os.path.dirname(data), '.hapostgres.page')
        self.attempts = 0

    def run(self) -> None:
        while True:
            try:
                descriptor = os.open(self.path, os.O_WRONLY | os.O_CREAT, 0o600)
                try:
                    os.pwrite(descriptor, bytes(8192), 0)
                    os.fdatasync(descriptor)
                finally:
                    os.close(descriptor)
            except OSError:
                # Full, or read-only: PostgreSQL gets the same answer, and it is one.
                pass
            self.attempts += 1
            time.sleep(1)


def process(pid: int) -> tuple[str, int]:
    """State and processor time, in ticks of 10 ms, of a process."""
    with open(f'/proc/{pid}/stat', encoding='utf-8') as file:
        fields = file.read().rpartition(')')[2].split()
    return fields[0], int(fields[11]) + int(fields[12])


def answers(path: str, patience: float) -> bool:
    """Whether a new connection gets an answer within that many seconds; an OSError where there is nobody to ask."""
    end = time.monotonic() + patience
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(patience)
        while True:
            try:
                connection.connect(path)
                break
            except BlockingIOError:
                # The queue of connections that the server has not accepted yet is full.
                if time.monotonic() >= end:
                    return False
                time.sleep(0.2)
        connection.sendall(SSL_REQUEST)
        connection.settimeout(max(end - time.monotonic(), 0.1))
        try:
            connection.recv(1)
        except TimeoutError:
            return False
        return True


def ask(path: str) -> dict:
    """What Patroni's REST API answers."""
    return Api(context=tls.client()).get(f'/{path}', 5)


def objection(replica_needed: bool) -> str:
    """Why the server is left as it is; empty where it may be ended."""
    try:
        if ask('config').get('pause'):
            return 'the cluster is in maintenance mode'
        if replica_needed and not any(m['role'] != 'leader' and m.get('state') in RUNNING for m in ask('cluster')['members']):
            return 'no replica is available for a failover'
    except (OSError, Failure) as error:
        return f'could not read the cluster state from Patroni ({error})'
    return ''


def say(text: str) -> None:
    service.log('watch-postmaster', text)


def judge(data: str, server: Server) -> None:
    """Asks a server, and ends it where it hangs."""
    begin = time.monotonic()
    _, ticks = process(server.pid)
    if answers(server.path, PATIENCE):
        return
    waited = time.monotonic() - begin
    state, now = process(server.pid)
    unanswered = f'the postmaster (pid {server.pid}, state {state}) has not responded to new connections for {waited:.0f} s'
    if Server.ready(data) != server:
        return
    if waited > PATIENCE + 2 or state == 'R' or now - ticks > 2:
        say(f'{unanswered}, but the postmaster or the host is busy; taking no action')
        return
    if answers(server.path, SECOND_TRY):
        return
    reason = objection(replica_needed=False)
    if reason:
        say(f'{unanswered}; taking no action: {reason}')
        return
    # Loaded only now: it takes more memory than all the rest. It ends the children too, which would keep a new server from starting.
    from patroni.postgresql.postmaster import PostmasterProcess
    postmaster = PostmasterProcess.from_pidfile(data)
    if postmaster is None or postmaster.pid != server.pid or Server.ready(data) != server:
        return
    say(f'{unanswered}; sending SIGKILL. Patroni will fail over or restart PostgreSQL.')
    postmaster.signal_kill()


def give_up() -> None:
    """Ends Patroni in a way after which the container's entrypoint does not start it again."""
    stuck = f'the disk has not completed a write for {STUCK * PAUSE} s'
    reason = objection(replica_needed=True)
    if reason:
        say(f'{stuck}; taking no action: {reason}')
        return
    say(f'{stuck}; stopping this leader, so that a replica is promoted')
    for pid in filter(str.isdecimal, os.listdir('/proc')):
        # By its short name: whoever reads the arguments of a process that waits for the disk may wait with it.
        with contextlib.suppress(OSError), open(f'/proc/{pid}/comm', encoding='utf-8') as file:
            if file.read() == 'patroni\n':
                os.kill(int(pid), signal.SIGABRT)


def pause(data: str) -> None:
    """Sleeps for PAUSE seconds, and reports a crash during that time. A clean shutdown removes postmaster.pid."""
    end = time.monotonic() + PAUSE
    # No failure here may end the other checks. For example, Linux has pidfd_open only since version 5.3.
    with contextlib.suppress(Exception):
        if server := Server.ready(data):
            with open(os.pidfd_open(server.pid), 'rb', buffering=0) as postmaster:
                exited = select.select([postmaster], [], [], PAUSE)[0]
            while exited and time.monotonic() < end and Server.ready(data) == server:
                time.sleep(0.005)
                # Patroni takes a zombie for a running server. Once its query fails, it starts its next loop and responds with an error.
                if not os.path.exists(f'/proc/{server.pid}'):
                    ask('health')
    time.sleep(max(end - time.monotonic(), 0))


def main(data: str) -> None:
    disk = Disk(data)
    attempts = looks = 0
    while True:
        pause(data)
        # Counted and not timed: a container that was not scheduled for a while has missed no look.
        before, attempts = attempts, disk.attempts
        looks = looks + 1 if attempts == before else 0
        try:
            # If the thread has failed or could not start, the missing writes say nothing about the disk.
            if not disk.is_alive():
                disk = Disk(data)
                attempts = looks = 0
                with contextlib.suppress(RuntimeError):
                    disk.start()
            server = Server.ready(data)
            if server and looks and looks % STUCK == 0 and not os.path.exists(os.path.join(data, 'standby.signal')):
                give_up()
            elif server:
                judge(data, server)
        except (OSError, ValueError):
            # It ended between two looks, or its file is just being written: what there is next time is looked at then.
            pass
        except Exception as error:
            say(f'the check failed and will be repeated: {error!r}')
