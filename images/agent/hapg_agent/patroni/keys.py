"""Patroni's keys in etcd. The methods that change them return operations for one transaction."""
import json

from hapg_agent.cluster import Cluster
from hapg_agent.common.etcd import Client, put
from hapg_agent.common.system import Json, retry
from hapg_agent.election.record import WITNESSES, Operations


class Keys:
    def __init__(self, client: Client, prefix: str) -> None:
        self.client, self._prefix = client, prefix

    def patroni(self, key: str) -> str:
        """Returns an empty string if the key does not exist."""
        return self.client.get(f'{self._prefix}/{key}')[0]

    def configuration_revision(self) -> int:
        return self.client.get(f'{self._prefix}/config')[1]

    def configure(self, changes: Json) -> Json:
        """Replaces top-level entries of the dynamic configuration. None removes an entry."""
        merged = {**json.loads(self.patroni('config')), **changes}
        return put(f'{self._prefix}/config', json.dumps({key: value for key, value in merged.items() if value is not None}))

    def hand_over(self, system_id: str, leader: str) -> list[Json]:
        """Makes Patroni reject data with any other system identifier, and elect the given member."""
        return [
            *Operations(self._prefix).waive('history', 'members/'),
            put(f'{self._prefix}/initialize', system_id),
            put(f'{self._prefix}/sync', json.dumps({'leader': leader, 'sync_standby': None})),
        ]


def clear(cluster: Cluster, members: list[str], prefix: str, patience: float) -> None:
    """Makes Patroni accept data with any system identifier, and elect any member. The members that stay stopped are not awaited."""
    operations = Operations(prefix).waive('sync', 'initialize', WITNESSES)
    retry(lambda: cluster.etcd(*members).call('kv/txn', success=operations), patience)
