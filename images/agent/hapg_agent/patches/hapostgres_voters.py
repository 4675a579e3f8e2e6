"""Patroni's access to the key 'sync'. Only the leader that the key names may accept commits."""
import json
from typing import Any

from hapg_agent.common.system import Json
from hapg_agent.election.record import Operations
from hapg_agent.election.voters import Voters
from patroni import global_config  # type: ignore[import]
from patroni.dcs import Cluster, Leader, Member, RemoteMember, SyncState  # type: ignore[import]

# The revision at which the key last named this member. If etcd has a lower revision, it was restored.
_revision = 0


def recorded(sync: Any) -> Voters:
    return Voters.parse(sync._asdict())


def is_outdated(sync: Any) -> bool:
    return sync.is_empty or int(sync.version) < _revision


def is_superseded(ha: Any) -> bool:
    """Whether another member has become the leader since this member's promotion. In maintenance mode, the operator decides."""
    sync = ha.cluster.sync
    return ha.is_synchronous_mode() and not ha.is_paused() and not is_outdated(sync) and sync.leader != ha.state_handler.name


def operations(ha: Any) -> Operations:
    return Operations(ha.dcs.client_path(''))


def transact(ha: Any, changes: list[Json], *conditions: Json) -> str | None:
    """Returns the new revision, or None if a condition has failed or the lock has changed since it was read."""
    request = {'compare': [operations(ha).is_unchanged('leader', ha.cluster.leader.version), *conditions], 'success': changes}
    response = ha.dcs.handle_etcd_exceptions(lambda dcs: dcs.retry(dcs._client.call_rpc, '/kv/txn', request))
    if response and response.get('succeeded'):
        return response['header']['revision']
    # Patroni's cache of the keys may be stale.
    ha.dcs._client._restart_watcher()
    return None


def write(ha: Any, sync: Any, voters: Voters, *more: Json) -> Any:
    """Returns the new state, or None if the key or the lock has changed since it was read."""
    global _revision
    keys, value = operations(ha), voters.as_key(ha.state_handler.name)
    if not (revision := transact(ha, [keys.put('sync', json.dumps(value)), *more], keys.is_unchanged('sync', sync.version or 0))):
        return None
    _revision = int(revision)
    return SyncState.from_node(revision, value)


def withdraw(ha: Any) -> bool:
    """Runs before the member's data is replaced, because the new copy can lack commits that the member has confirmed.

    The key is written even if the member is no voter, because the leader may be about to record it as one.
    Returns False if the replacement must wait. A former leader can withdraw only after its successor has recorded it as a voter.
    """
    sync, name = ha.dcs.get_cluster().sync, ha.state_handler.name
    if not ha.is_synchronous_mode() or sync.is_empty:
        return True
    value = json.dumps(recorded(sync).without(name).as_key(sync.leader))
    return sync.leader != name and bool(ha.dcs.set_sync_state_value(value, sync.version))


def screen(cluster: Any, name: str) -> Any:
    """Hides the address of a superseded primary that has regained the lock, so that no member confirms its commits or is rewound to it."""
    leader = cluster.leader
    if not global_config.is_synchronous_mode or global_config.is_paused or cluster.sync.is_empty or cluster.is_unlocked():
        return cluster
    # Failsafe mode presents its leader as a remote member.
    is_primary = isinstance(leader.member, RemoteMember) or leader.member.data.get('role') in ('primary', 'promoted')
    if not is_primary or leader.name in (name, cluster.sync.leader):
        return cluster
    return Cluster(*cluster[:2], Leader(leader.version, leader.session, Member(leader.version, leader.name, None, {})), *cluster[3:])
