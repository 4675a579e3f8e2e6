"""The state of each etcd member, and the repair of a full database."""
import contextlib
import re

from hapg_agent.cluster import Cluster
from hapg_agent.common.etcd import Client, Unavailable
from hapg_agent.common.system import Failure, Json, in_parallel, retry, wait_until
from hapg_agent.etcd import comparison


def state(member: Client, patience: float = 0) -> Json | None:
    """Returns None if the member does not respond. A member is healthy if it answers a read that needs the quorum."""
    try:
        status = retry(lambda: member.call('maintenance/status', 3), patience)
    except Unavailable:
        return None
    healthy = False
    with contextlib.suppress(Unavailable):
        healthy = not status.get('isLearner') and bool(retry(lambda: member.get('health', 3), patience))
    own = status['header']['member_id']
    return {
        'id': f'{int(own):x}', 'healthy': healthy, 'leads': status.get('leader') == own, 'size': int(status['dbSize']),
        'version': status['version'], 'alarms': sorted(set(re.findall(r'alarm:(\w+)', ' '.join(status.get('errors', []))))),
    }


def read(cluster: Cluster, members: list[str], awaited: list[str], patience: float) -> Json:
    def states(names: list[str]) -> list[Json | None]:
        return in_parallel(lambda name: state(cluster.etcd(name)), names)

    wait_until(lambda: all(found and found['healthy'] for found in states(awaited)), patience, 0.5)
    current = dict(zip(members, states(members)))
    copies = comparison.compare({name: cluster.etcd(name) for name, found in current.items() if found and found['healthy']})
    return {name: found and found | {'copy': copies.get(name)} for name, found in current.items()}


def free_space(cluster: Cluster, members: list[str]) -> None:
    """A member does not respond while it is defragmented, so the members take turns, and the leader is last."""
    states = read(cluster, members, [], 0)
    if silent := [name for name in members if not states[name]]:
        raise Failure(f'{silent[0]} does not respond, so defragmenting another member would risk the quorum')
    members = sorted(members, key=lambda name: states[name]['leads'])
    if not states[members[-1]]['leads']:
        raise Failure('etcd has no leader')
    leader = cluster.etcd(members[-1])
    try:
        leader.call('kv/compaction', 60, revision=leader.call('maintenance/status')['header']['revision'], physical=True)
    except Unavailable as error:
        if 'has been compacted' not in str(error):
            raise
    for name in members:
        cluster.etcd(name).call('maintenance/defragment', 60)
    for alarm in leader.call('maintenance/alarm', action='GET').get('alarms', []):
        leader.call('maintenance/alarm', action='DEACTIVATE', **alarm)
