"""The transactions for which a pooler's PAUSE would wait, while it already holds all other clients."""
from collections.abc import Callable

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Failure, Json, read_each, wait_until
from hapg_agent.pgbouncer import control, load, pause
from hapg_agent.postgres import work
from hapg_agent.postgres.polling import Polling

# A transaction of this age in seconds will probably not end at once.
SLOW = 1


def active_servers(cluster: Cluster) -> set[tuple[int, str]]:
    """Returns the process IDs and roles. The pause itself reports a pooler that cannot be read."""
    addresses = network.addresses(cluster.poolers.tasks)
    poolers = read_each(lambda address: load.show(control.console(cluster, address), 'SERVERS'), addresses)['values'].values()
    return {(int(server['remote_pid']), server['user']) for servers in poolers for server in servers if server['state'] == 'active'}


class PooledTransactions:
    def __init__(self, cluster: Cluster, members: list[str], confirmed: list[str]) -> None:
        """Each confirmed item has a member's name and a session's identity. The operator has accepted its interruption."""
        self._cluster, self._confirmed = cluster, confirmed
        self._sessions = {member: Polling(cluster.as_superuser(member)) for member in members}
        self._slow = work.sessions(cluster, SLOW)
        self._doomed: dict[str, list[Json]] = {}

    def wait(self) -> None:
        """Waits for the slow transactions that were not confirmed, as long as PAUSE would, but without holding any client."""
        found = read_each(lambda member: self._sessions[member].records(self._slow), self._sessions)['values']
        pooled = active_servers(self._cluster) if any(found.values()) else set()
        awaited: dict[str, list[Json]] = {}
        for member, sessions in found.items():
            for session in sessions:
                if (session['pid'], session['role']) in pooled:
                    group = self._doomed if f'{member} {work.identity(session)}' in self._confirmed else awaited
                    group.setdefault(member, []).append(session)

        def remaining() -> list[Json]:
            return [session for member, sessions in awaited.items() for session in self._select(member, '*', sessions)]

        if not wait_until(lambda: not remaining(), pause.DRAIN, 0.1) and (left := remaining()):
            raise Failure(f'the poolers would hold all clients until long-running transactions end: {work.describe(left)}', 'refused')

    def terminate(self, warn: Callable[[str], None]) -> None:
        """Call this after PAUSE, so that a client cannot start its transaction again."""
        for member, sessions in self._doomed.items():
            try:
                if ended := self._select(member, '*, pg_terminate_backend(pid)', sessions):
                    warn(f'terminated the transactions that kept the poolers from pausing on {member}: {work.describe(ended)}')
            except Failure as failure:
                warn(f'could not terminate the long-running transactions on {member}: {failure}')

    def close(self) -> None:
        for session in self._sessions.values():
            session.close()

    def _select(self, member: str, columns: str, sessions: list[Json]) -> list[Json]:
        identities = ', '.join(f"'{work.identity(session)}'" for session in sessions)
        return self._sessions[member].records(f"SELECT {columns} FROM ({self._slow}) s WHERE pid || ' ' || started IN ({identities})")
