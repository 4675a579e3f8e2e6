"""Keeps a replica's WAL replay running around a promotion, which cannot complete until all WAL is replayed."""
import contextlib
import threading
import time
from collections.abc import Callable, Iterator

from hapg_agent.cluster import Cluster
from hapg_agent.common.system import TIME_SCALE, Failure, Json, background
from hapg_agent.postgres import work
from hapg_agent.postgres.polling import Polling

# All of these are in seconds.
POLL = 0.1
# A replica has caught up if it has replayed the WAL that its source had this long ago.
CLOSE = 1
# A replica cannot catch up if its lag has not reached a new minimum for this long.
STALL = 10 * TIME_SCALE
# A short query may finish. PostgreSQL also needs up to a second to notice that a snapshot is gone.
PATIENCE = 1.2

# If replay waits for more WAL, the rest is an incomplete record. A promotion ends the wait for recovery_min_apply_delay.
STATE = f'''
SELECT CASE WHEN wait_event IN ('RecoveryWalStream', 'RecoveryApplyDelay')
    THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_last_wal_replay_lsn() END - '0/0' AS position,
  wait_event_type IN ('Lock', 'BufferPin') OR wait_event ~ '^RecoveryConflict' AS in_conflict,
  wait_event = 'RecoveryApplyDelay' AS delayed, {work.PAUSED} AS paused
FROM (SELECT) one LEFT JOIN ({work.STARTUP}) startup ON true
'''
# A cancellation does not end an idle transaction, a query that waits for its client, or a function that catches it.
RELEASE = '''
SELECT s.*, CASE WHEN state = 'active' AND pid || ' ' || started <> ALL (string_to_array('{canceled}', ','))
  THEN pg_cancel_backend(pid) ELSE pg_terminate_backend(pid) END
FROM ({sessions}) s JOIN pg_stat_activity USING (pid) WHERE blocks_replay
'''


class Replay:
    """Polls a replica, and cancels the queries that block its replay."""

    def __init__(self, cluster: Cluster, member: str) -> None:
        self.member = member
        self.clients_wait = False
        # A follower's queries are kept until the candidate has caught up, because the switchover may still be refused.
        self._is_awaited = False
        self.canceled: dict[str, Json] = {}
        self._session, self._sessions_query = Polling(cluster.as_superuser(member)), work.sessions(cluster)
        self._state: Json | None = None
        self._error = 'no response'
        self._canceled_at: int | None = None
        # When the latest of several sessions that cause one conflict was canceled.
        self._narrowed = 0.0

    def watch(self, stop: threading.Event) -> None:
        since = time.monotonic()
        with contextlib.closing(self._session):
            while not stop.is_set():
                try:
                    before, self._state = self._state, self._session.records(STATE)[0]
                    if not self._is_awaited or self._state != before or not self._state['in_conflict'] or self._state['paused']:
                        since = time.monotonic()
                    elif time.monotonic() - since >= self._patience(self._state['position']):
                        self._release(self._state['position'])
                        since = time.monotonic()
                except Failure as failure:
                    self._state, self._error = None, str(failure)
                stop.wait(POLL)

    def catch_up(self, source: Callable[[], int], deadline: float) -> bool:
        """Waits for the replay of the WAL up to the source's position. Returns whether recovery_min_apply_delay still holds some back."""
        self._is_awaited = True
        targets: list[tuple[float, int]] = []
        least, improved = float('inf'), time.monotonic()
        while True:
            end, now, state = source(), time.monotonic(), self._state
            targets = [(at, position) for at, position in targets if now - at <= CLOSE] + [(now, end)]
            if state and state['position'] is not None:
                # Patroni resumes a paused replay in its next loop.
                if state['position'] >= targets[0][1] and not state['in_conflict'] and not state['paused']:
                    return bool(state['delayed'])
                if (lag := end - state['position']) < least:
                    least, improved = lag, now
            if now > deadline or now - max(improved, self._narrowed) > STALL:
                raise Failure(self._explain(state, end), 'paused' if state and state['paused'] else 'behind')
            time.sleep(POLL)

    def _explain(self, state: Json | None, end: int) -> str:
        if state is None:
            return f'the WAL replay of {self.member} could not be read: {self._error}'
        if state['position'] is None:
            return f'{self.member} is not a replica'
        if state['paused']:
            return f'WAL replay on {self.member} is paused'
        return f"{self.member} is not catching up, and has {max(end - state['position'], 0)} bytes of WAL left to replay"

    def _patience(self, position: int) -> float:
        is_new_conflict = self._canceled_at not in (None, position)
        return POLL if self.clients_wait or is_new_conflict else PATIENCE

    def _release(self, position: int) -> None:
        sessions = self._session.records(RELEASE.format(sessions=self._sessions_query, canceled=','.join(self.canceled)))
        found = {work.identity(session): session for session in sessions}
        if position == self._canceled_at and found.keys() - self.canceled.keys():
            self._narrowed = time.monotonic()
        self.canceled, self._canceled_at = self.canceled | found, position


@contextlib.contextmanager
def watched(cluster: Cluster, members: list[str], warn: Callable[[str], None]) -> Iterator[list[Replay]]:
    replays = [Replay(cluster, member) for member in members]
    stop = threading.Event()
    watches = [background(replay.watch, stop) for replay in replays]
    try:
        yield replays
    finally:
        stop.set()
        for replay, watch in zip(replays, watches):
            watch.result()
            if replay.canceled:
                warn(f'canceled the queries that blocked WAL replay on {replay.member}: {work.describe(list(replay.canceled.values()))}')


def release(cluster: Cluster, member: str) -> list[str]:
    """Lets the leader of a standby cluster replay the WAL that it has received. Returns warnings, because the promotion may be urgent."""
    warnings: list[str] = []
    with watched(cluster, [member], warnings.append) as replays, contextlib.closing(Polling(cluster.as_superuser(member))) as session:
        try:
            replays[0].catch_up(lambda: session.value("coalesce(pg_last_wal_receive_lsn() - '0/0', 0)"), time.monotonic() + STALL)
        except Failure as failure:
            warnings.append(f'the promotion may take longer: {failure}')
    return warnings
