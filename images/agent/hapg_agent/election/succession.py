"""Replaces a leader that no replica can reach, without waiting for its lease. docs/failover.md describes the rules."""
import contextlib
import os
import signal
import threading

from hapg_agent.common import etcd, history, service
from hapg_agent.common.postmaster import Server
from hapg_agent.election.member import Member
from hapg_agent.election.pulse import INTERVAL, Lock, Pulse
from hapg_agent.election.record import MEMBERS, RELEASED, VETO, VOTES, Record
from hapg_agent.election.release import Release, Statement

# Seconds between two reads of etcd during a silence.
POLL = 0.5
# The fractions of the timeout after which the leader writes its veto, and after which a replica connects to etcd.
VETO_AFTER, PREPARE_AFTER = 0.25, 0.5


class Succession:
    """The pulse has its own thread, because a request to etcd can block for seconds."""

    def __init__(self, member: Member) -> None:
        self.member = member
        host, _, port = member.settings['postgresql']['listen'].rpartition(':')
        self.pulse = Pulse(member.name, host, int(port))
        self.vote, self.veto = Statement(VOTES + member.name), Statement(VETO)
        self.latest: Release | None = None
        # The pulse's time of the last successful exchange with etcd during a silence.
        self.reached_at = 0.0
        self.has_stepped_down = False
        self.observing = threading.Lock()
        self.tick = threading.Condition()

    def start(self) -> None:
        self.member.on_record = self.observe
        service.keep_running('election', self.listen, INTERVAL)
        service.keep_running('election', self.respond, INTERVAL)

    def observe(self, record: Record) -> Release:
        """Receives each record that this process reads."""
        release, pulse = Release(record), self.pulse
        with self.observing:
            if self.latest and record.requested_at < self.latest.record.requested_at:
                return release
            self.latest, held = release, pulse.lock
            is_replaced = (leader := pulse.leader) and leader.lock != record.lock and int(leader.lock) <= record.revision
            # A member that has just taken the lock can receive the reply to its own request.
            if is_replaced or record.leader == self.member.name:
                pulse.leader = None
            if record.leader != self.member.name:
                pulse.lock = None
            elif not held or held.revision != record.lock:
                pulse.lock = Lock(record.lock)
            pulse.members = release.configuration.get(MEMBERS, [])
        if held and not pulse.lock and record.values.get(RELEASED) == held.revision:
            self.stop_server('the replicas have released the lock of this leader')
        return release

    @property
    def timeout(self) -> float:
        return self.latest and self.latest.timeout or float('inf')

    def is_deserted(self) -> bool:
        return self.pulse.solitude() >= VETO_AFTER * self.timeout

    def is_alarmed(self) -> bool:
        return self.is_deserted() or self.pulse.overdue(self.timeout) >= PREPARE_AFTER

    def is_leader_lost(self) -> bool:
        return self.pulse.overdue(self.timeout) >= 1

    def listen(self) -> None:
        while True:
            self.pulse.step()
            if self.is_alarmed():
                with self.tick:
                    self.tick.notify()
            if not self.is_deserted():
                self.has_stepped_down = False
            elif not self.has_stepped_down and self.is_isolated():
                self.step_down('this leader reaches neither a replica nor etcd')

    def is_isolated(self) -> bool:
        """Without a spare replica, the silence can be the loss of the replica's host, after which etcd may need an election."""
        release, lock = self.latest, self.pulse.lock
        if not (release and lock) or release.obstacle() or not release.replicas <= lock.heard_at.keys():
            return False
        patience = release.timeout if release.has_spare_replica else max(release.timeout, release.configuration['retry_timeout'])
        return min(self.pulse.solitude(), self.pulse.clock - self.reached_at) >= patience

    def respond(self) -> None:
        """Handles one silence. The connection is new, because the last one may lead to the lost host."""
        with self.tick:
            self.tick.wait_for(self.is_alarmed)
        connection = self.member.connect()
        # The election's main loop logs the errors of etcd.
        with contextlib.suppress(OSError):
            while self.take_turn(connection):
                pass

    def take_turn(self, connection: etcd.Connection) -> bool:
        """Returns whether the silence continues."""
        def read() -> Release:
            return self.observe(Record(connection.call, self.member.prefix))

        release = read()
        leader, is_lost = self.pulse.leader, self.is_leader_lost()
        if self.is_deserted() and not self.has_stepped_down:
            self.defend(release)
        elif release.record.leader == self.member.name:
            self.veto.withdraw(release.record)
        if not (is_lost and leader and leader.lock == release.record.lock):
            self.vote.withdraw(release.record)
        elif obstacle := release.obstacle():
            self.member.log(f'{release.record.leader} does not respond. Waiting for its lock to expire, because {obstacle}')
        else:
            self.member.log(f'{release.record.leader} does not respond. Voting to release its lock')
            self.vote.make(release.record)
            if (release := read()).carry_out():
                self.member.log(f'released the lock of {release.record.leader}, because no replica can reach it')
        if not self.is_alarmed() and not is_lost:
            return False
        with self.tick:
            self.tick.wait_for(lambda: self.is_leader_lost() != is_lost, POLL)
        return True

    def defend(self, release: Release) -> None:
        """A leader that reaches etcd decides itself, because its Patroni would take a free lock again."""
        if release.is_unanimous and release.has_spare_replica:
            self.step_down('no replica can reach this leader')
            self.veto.withdraw(release.record)
        else:
            self.reached_at = self.pulse.clock
            self.veto.make(release.record)

    def step_down(self, reason: str) -> None:
        self.has_stepped_down = True
        self.stop_server(reason)

    def stop_server(self, reason: str) -> None:
        """An immediate shutdown ends all sessions, and waits for no replica. Patroni then continues as after a crash."""
        if (server := Server.ready(str(self.member.data))) and not history.is_standby(self.member.data):
            self.member.log(f'{reason}. Stopping PostgreSQL')
            with contextlib.suppress(ProcessLookupError):
                os.kill(server.pid, signal.SIGQUIT)
