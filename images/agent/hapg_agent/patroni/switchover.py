"""Moves the leader's role while the poolers hold their clients. The job resumes them even if hapg has disconnected.

The leader is unchanged after the error codes 'refused', 'paused' and 'behind'. The last two describe the candidate.
The other codes are 'rejected' (by Patroni), 'timeout' and 'interrupted'.
"""
import contextlib
import json
import threading
import time
from collections.abc import Iterator
from concurrent.futures import FIRST_COMPLETED, Future, wait
from typing import Any

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common import https
from hapg_agent.common.system import Failure, Json, background, describe, in_parallel, wait_until
from hapg_agent.pgbouncer.pause import paused
from hapg_agent.pgbouncer.transactions import PooledTransactions
from hapg_agent.postgres import replay
from hapg_agent.postgres.polling import Polling
from hapg_agent.postgres.slots import CONFIRMATION, SLOW_CONSUMERS, await_copies

# A server that archives fills its WAL segment with zeros when it stops, and sends them to the replicas while clients wait. This fills most
# of the segment in advance. It writes in parts, so that no other commit waits for more than one part.
FILL_WAL = '''
DO $$
DECLARE
  size constant bigint := pg_size_bytes(current_setting('wal_segment_size'));
  part constant int := 512 * 1024;
  goal pg_lsn;
BEGIN
  IF pg_is_in_recovery() OR current_setting('archive_mode') = 'off' THEN
    RETURN;
  END IF;
  -- At least one part stays free for the clients' writes until the shutdown.
  SELECT here + (size - (here - '0/0') % size - 2 * part) INTO goal FROM pg_current_wal_insert_lsn() here;
  WHILE pg_current_wal_insert_lsn() < goal LOOP
    PERFORM pg_logical_emit_message(true, 'hapostgres', repeat(' ', part));
    COMMIT;
  END LOOP;
END $$
'''
POSITION = "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0'"
# In seconds. By default, a proxy finds a new leader within this time.
PROXY_CHECK = 0.5
COMMITS = '''
SELECT current_setting('synchronous_standby_names') = '' OR count(*) >= {count} FROM pg_stat_replication
WHERE sync_state IN ('sync', 'quorum')
'''


class Switchover:
    def __init__(self, cluster: Cluster, leader: str, candidate: str, standby: bool) -> None:
        self.cluster, self.leader, self.candidate, self.standby = cluster, leader, candidate, standby
        self.warnings: list[str] = []
        self.phases: list[Json] = []
        self.session = Polling(cluster.as_superuser(leader))
        self._since = 0.0
        self._confirmable = 0
        self._former: dict[str, str] = {}

    def reach(self, phase: str) -> None:
        since, self._since = self._since, time.monotonic()
        self.phases.append({'reached': phase, 'seconds': round(self._since - since, 3)})

    def find_proxies(self) -> None:
        proxies = network.addresses(self.cluster.proxies.tasks)
        self._former = {proxy: leader for proxy, leader in zip(proxies, in_parallel(self._leader_behind, proxies)) if leader}
        for proxy in sorted(proxies - self._former.keys()):
            self.warnings.append(f'the proxy at {proxy} cannot reach the current leader, so the switchover does not wait for it')
        if not self._former:
            raise Failure('no proxy can reach the leader', 'refused')

    def prepare(self, replays: list[replay.Replay], transactions: PooledTransactions, timeout: int) -> None:
        """Does in advance what clients would otherwise wait for."""
        deadline = time.monotonic() + timeout
        self._await_consumers()
        replaying = self._catch_up(replays, deadline)
        server = self.cluster.as_superuser(self.leader)
        try:
            # A clean shutdown writes all dirty pages while clients wait.
            server.with_options(f'statement_timeout={max(int(deadline - time.monotonic()), 1)}s').psql('CHECKPOINT')
        except Failure as failure:
            raise Failure(f'the leader {self.leader} could not complete a checkpoint: {failure}', 'refused') from None
        transactions.wait()
        try:
            # statement_timeout does not end a commit's wait for a replica.
            server.with_options('statement_timeout=10s').psql(FILL_WAL, timeout=15)
        except Failure as failure:
            self.warnings.append(f"could not fill the leader's WAL segment in advance, so clients may wait a second longer: {failure}")
        self._catch_up(replaying, max(deadline, time.monotonic() + replay.STALL))
        for replica in replays:
            replica.clients_wait = True
        self._since = time.monotonic()

    @contextlib.contextmanager
    def without_slow_consumers(self) -> Iterator[None]:
        """Disconnects the clients of logical slots that have not caught up during the preparation, until the leader shuts down."""
        stop = threading.Event()
        slots: set[str] = set()

        def disconnect() -> bool:
            # The shutdown ends the session.
            with contextlib.suppress(Failure):
                slots.update(row['slot_name'] for row in self._slow_consumers('slot_name, pg_terminate_backend(pid)'))
                return True
            return False

        def repeat() -> None:
            while not stop.wait(replay.POLL) and disconnect():
                pass

        disconnect()
        background(repeat)
        try:
            yield
        finally:
            stop.set()
            if slots:
                self.warnings.append(f"disconnected the clients of logical slots that would delay the shutdown: {', '.join(sorted(slots))}")

    def await_commits(self, followers: int) -> None:
        """A replica streams from the new leader only after it has replayed the old timeline, and commits wait for it until then."""
        def commits() -> bool:
            with contextlib.suppress(Failure):
                return session.value(COMMITS.format(count=followers))
            return False

        with contextlib.closing(Polling(self.cluster.as_superuser(self.candidate))) as session:
            if followers and not wait_until(commits, replay.STALL, replay.POLL):
                self.warnings.append(f'no synchronous replica was seen on {self.candidate} within {replay.STALL} s, so commits may wait')

    def move(self, timeout: float) -> Future[str | None]:
        """Returns Patroni's pending response when the proxies route to the new leader."""
        self.reach('asked')
        deadline = time.monotonic() + timeout
        response = background(self._request, timeout)
        promoted = background(wait_until, self._is_promoted, timeout, 0.2)
        late = Failure(f'no proxy reached a new leader within {timeout:.0f} s', 'timeout')
        wait(list[Future[Any]]([promoted, response]), timeout, FIRST_COMPLETED)
        if not (response.done() and response.result()):
            wait([promoted], deadline - time.monotonic())
        if not (promoted.done() and promoted.result()):
            raise Failure(rejection, 'rejected') if response.done() and (rejection := response.result()) else late
        self.reach('promoted')
        routes = {background(self._follow, proxy): proxy for proxy in self._former}
        if not wait(routes, deadline - time.monotonic(), FIRST_COMPLETED).done:
            raise late
        # A proxy that has failed must not keep the clients of the others waiting.
        self.warnings += [f'the proxy at {routes[route]} does not route to the new leader yet' for route in wait(routes, 3).not_done]
        self.reach('moved')
        return response

    def _await_consumers(self) -> None:
        """A consumer that confirms the current position stays connected, so that it receives every commit of this leader."""
        self._confirmable = self._position()
        try:
            wait_until(lambda: not self._slow_consumers('pid'), CONFIRMATION, replay.POLL)
        except Failure as failure:
            raise Failure(f'the logical slots of the leader {self.leader} could not be read: {failure}', 'refused') from None

    def _slow_consumers(self, columns: str) -> list[Json]:
        return self.session.records(SLOW_CONSUMERS.format(columns=columns, position=self._confirmable))

    def _catch_up(self, replays: list[replay.Replay], deadline: float) -> list[replay.Replay]:
        """Returns the replicas that have caught up. Only the candidate must, because the former leader can replace a follower."""
        caught_up = []
        for replica in replays:
            try:
                delay = f'{replica.member} replays the WAL that recovery_min_apply_delay holds back only while clients wait'
                if replica.catch_up(self._position, deadline) and replica.member == self.candidate and delay not in self.warnings:
                    self.warnings.append(delay)
                caught_up.append(replica)
            except Failure as failure:
                if replica.member == self.candidate:
                    raise
                self.warnings.append(f'commits may wait until {self.leader} has restarted as a replica: {failure}')
        return caught_up

    def _position(self) -> int:
        try:
            return self.session.value(POSITION)
        except Failure as failure:
            raise Failure(f'the WAL position of the leader {self.leader} could not be read: {failure}', 'refused') from None

    def _request(self, timeout: float) -> str | None:
        """Returns why the request failed. Any member accepts it."""
        body = json.dumps({'leader': self.leader, 'candidate': self.candidate})
        for member in sorted(self.cluster.members, key=lambda name: name != self.leader):
            try:
                status, text = self.cluster.patroni(member).send('POST', '/switchover', body, timeout)
                # Patroni stops waiting after some seconds, while the switchover continues.
                return None if status == 200 or 'status unknown' in text else f'Patroni returned {status}: {text}'
            except OSError as error:
                reason = describe(error)
                if not isinstance(error, https.Unreachable):
                    break
        return reason

    def _is_promoted(self) -> bool:
        with contextlib.suppress(OSError):
            return self.cluster.patroni(self.candidate).send('GET', '/standby-leader' if self.standby else '/primary', timeout=2)[0] == 200
        return False

    def _follow(self, proxy: str) -> None:
        # Each attempt is a login, which competes with those of the clients.
        time.sleep(PROXY_CHECK)
        while self._leader_behind(proxy) in ('', self._former[proxy]):
            time.sleep(PROXY_CHECK)

    def _leader_behind(self, proxy: str) -> str:
        """Each new leader starts a timeline. The leader of a standby cluster does not, so its address identifies it."""
        query = 'host(inet_server_addr()) WHERE pg_is_in_recovery()' if self.standby else 'left(pg_walfile_name(pg_current_wal_lsn()), 8)'
        with contextlib.suppress(Failure):
            server = self.cluster.as_monitor(self.cluster.proxies.host, self.cluster.proxies.port).replace(hostaddr=proxy)
            return ''.join(server.column(f'SELECT {query}', timeout=4))
        return ''


def run(
    cluster: Cluster, leader: str, candidate: str, standby: bool, hold: bool, drain: bool, timeout: float, preparation_timeout: int,
    followers: list[str], pooled: list[str], confirmed: list[str],
) -> Json:
    """The followers are the replicas for which the new leader's commits will wait. The pooled members serve the poolers' clients."""
    switchover = Switchover(cluster, leader, candidate, standby)
    warn = switchover.warnings.append
    start = time.monotonic()
    await_copies(cluster, leader, candidate, preparation_timeout)
    preparation_timeout -= int(time.monotonic() - start)
    switchover.find_proxies()
    try:
        with (
            replay.watched(cluster, [candidate, *followers], warn) as replays,
            contextlib.closing(PooledTransactions(cluster, pooled, confirmed)) as transactions,
            contextlib.closing(switchover.session),
        ):
            switchover.prepare(replays, transactions, preparation_timeout)
            pause = paused(cluster, drain, warn, before_drain=lambda: transactions.terminate(warn))
            with pause if hold else contextlib.nullcontext():
                if drain:
                    switchover.reach('paused')
                with switchover.without_slow_consumers():
                    response = switchover.move(timeout)
            switchover.reach('resumed')
            switchover.await_commits(len(followers))
    except Failure as failure:
        raise Failure('; '.join([str(failure), *switchover.warnings]), failure.code) from None
    # Patroni rejects another request until it has noticed the end of this one.
    wait([response], 5)
    return {'phases': switchover.phases, 'warnings': switchover.warnings}
