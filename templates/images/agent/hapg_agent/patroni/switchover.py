"""Moves the leader's role while the poolers hold their clients. The job resumes them even if hapg has disconnected.

The error codes are 'refused' (nothing has changed), 'rejected' (by Patroni), 'timeout' and 'interrupted'.
"""
import contextlib
import json
import time
from concurrent.futures import FIRST_COMPLETED, Future, wait

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Failure, Json, background, describe, in_parallel, wait_until
from hapg_agent.patroni import api
from hapg_agent.pooler import control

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


class Switchover:
    def __init__(self, cluster: Cluster, leader: str, candidate: str, standby: bool) -> None:
        self.cluster, self.leader, self.candidate, self.standby = cluster, leader, candidate, standby
        self.warnings: list[str] = []
        self.phases: list[Json] = []
        self._since = 0.0
        self._former: dict[str, str] = {}

    def reach(self, phase: str) -> None:
        since, self._since = self._since, time.monotonic()
        self.phases.append({'reached': phase, 'seconds': round(self._since - since, 3)})

    def prepare(self, checkpoint_timeout: int) -> None:
        proxies = network.addresses(self.cluster.proxies.tasks)
        self._former = {proxy: leader for proxy, leader in zip(proxies, in_parallel(self._leader_behind, proxies)) if leader}
        for proxy in sorted(proxies - self._former.keys()):
            self.warnings.append(f'the proxy at {proxy} cannot reach the current leader, so the switchover does not wait for it')
        if not self._former:
            raise Failure('no proxy can reach the leader', 'refused')
        server = self.cluster.as_superuser(self.leader)
        try:
            # A clean shutdown writes all dirty pages while clients wait.
            server.with_options(f'statement_timeout={checkpoint_timeout}s').psql('CHECKPOINT')
        except Failure as failure:
            raise Failure(f'the leader {self.leader} could not complete a checkpoint: {failure}', 'refused') from None
        try:
            server.with_options('statement_timeout=10s').psql(FILL_WAL)
        except Failure as failure:
            self.warnings.append(f"could not fill the leader's WAL segment in advance, so clients may wait a second longer: {failure}")
        self._since = time.monotonic()

    def move(self, timeout: float) -> Future[str | None]:
        """Returns Patroni's pending response when the proxies route to the new leader."""
        self.reach('asked')
        deadline = time.monotonic() + timeout
        response = background(self._request, timeout)
        promoted = background(wait_until, self._is_promoted, timeout, 0.2)
        late = Failure(f'no proxy reached a new leader within {timeout:.0f} s', 'timeout')
        wait_until(lambda: promoted.done() or (response.done() and response.result()), timeout, 0.02)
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

    def _request(self, timeout: float) -> str | None:
        """Returns why the request failed. Any member accepts it."""
        body = json.dumps({'leader': self.leader, 'candidate': self.candidate})
        for member in sorted(self.cluster.members, key=lambda name: name != self.leader):
            try:
                status, text = api.send(self.cluster, member, 'POST', '/switchover', body, timeout)
                # Patroni stops waiting after some seconds, while the switchover continues.
                return None if status == 200 or 'status unknown' in text else f'Patroni returned {status}: {text}'
            except OSError as error:
                reason = describe(error)
                if not isinstance(error, network.Unreachable):
                    break
        return reason

    def _is_promoted(self) -> bool:
        with contextlib.suppress(OSError):
            return api.send(self.cluster, self.candidate, 'GET', '/standby-leader' if self.standby else '/primary', timeout=2)[0] == 200
        return False

    def _follow(self, proxy: str) -> None:
        while self._leader_behind(proxy) in ('', self._former[proxy]):
            time.sleep(0.2)

    def _leader_behind(self, proxy: str) -> str:
        """Each new leader starts a timeline. The leader of a standby cluster does not, so its address identifies it."""
        query = 'host(inet_server_addr()) WHERE pg_is_in_recovery()' if self.standby else 'left(pg_walfile_name(pg_current_wal_lsn()), 8)'
        with contextlib.suppress(Failure):
            server = self.cluster.as_monitor(self.cluster.proxies.host, self.cluster.proxies.port).replace(hostaddr=proxy)
            return ''.join(server.column(f'SELECT {query}', timeout=4))
        return ''


def run(
    cluster: Cluster, leader: str, candidate: str, standby: bool, hold: bool, drain: bool, timeout: float, checkpoint_timeout: int
) -> Json:
    switchover = Switchover(cluster, leader, candidate, standby)
    switchover.prepare(checkpoint_timeout)
    try:
        with control.paused(cluster, drain, switchover.warnings.append) if hold else contextlib.nullcontext():
            if drain:
                switchover.reach('paused')
            response = switchover.move(timeout)
    except Failure as failure:
        raise Failure('; '.join([str(failure), *switchover.warnings]), failure.code) from None
    switchover.reach('resumed')
    # Patroni rejects another request until it has noticed the end of this one.
    wait([response], 5)
    return {'phases': switchover.phases, 'warnings': switchover.warnings}
