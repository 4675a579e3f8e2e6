"""Reads and changes etcd's member list."""
import dataclasses
import functools
import re

from hapg_agent.cluster import Cluster
from hapg_agent.common.etcd import Client, Unavailable
from hapg_agent.common.system import Failure, Json, in_parallel, read_each, retry
from hapg_agent.etcd import health, snapshot

# An earlier attempt made the change, but its response was lost.
APPLIED = 'Peer URLs already exists|member not found|only promote a learner member(;|$)'
# These versions do not store a promotion (etcd issue 19557).
FORGETFUL = {f'3.5.{patch}' for patch in range(1, 20)}


@dataclasses.dataclass(frozen=True)
class Change:
    action: str
    id: str | None
    urls: list[str]


def apply(client: Client, change: Change) -> None:
    member = str(int(change.id or '0', 16))
    requests: dict[str, tuple[str, Json]] = {
        'add': ('cluster/member/add', {'peerURLs': change.urls}),
        'add-learner': ('cluster/member/add', {'peerURLs': change.urls, 'isLearner': True}),
        'promote': ('cluster/member/promote', {'ID': member}),
        'update': ('cluster/member/update', {'ID': member, 'peerURLs': change.urls}),
        'remove': ('cluster/member/remove', {'ID': member}),
        # Every member except the leader rejects this request.
        'move-leader': ('maintenance/transfer-leadership', {'targetID': member}),
    }
    method, request = requests[change.action]
    try:
        client.call(method, **request)
    except Unavailable as error:
        if not re.search(APPLIED, str(error)):
            raise


def change(cluster: Cluster, members: list[str], change: Change, patience: float) -> Json:
    """etcd rejects a change until its members are connected, and a promotion until the learner has caught up."""
    client = cluster.etcd(*members)
    retry(lambda: apply(client, change), patience)
    return read(cluster, members, False, patience)


def reduce(cluster: Cluster, members: list[str], port: int, patience: float) -> str:
    """Removes all members except one that has the most common data, and returns its name. The members are restarting on this port."""
    private = dataclasses.replace(cluster, etcd_port=port)

    def find_healthy() -> Json:
        healthy = {name: state for name, state in health.read(private, members, members, 15).items() if state and state['healthy']}
        if not any(state['leads'] for state in healthy.values()):
            raise Failure('etcd has no quorum')
        return healthy

    states = retry(find_healthy, patience)
    copies = [state['copy'] for state in states.values() if state['copy'] is not None]
    survivor = max(states, key=lambda name: (copies.count(states[name]['copy']), states[name]['leads']))
    own, client = states[survivor]['id'], private.etcd(*states)
    listed = retry(lambda: client.call('cluster/member/list', linearizable=True), patience)['members']
    # The members that do not respond are first, because the others are needed for the quorum.
    others = [f"{int(member['ID']):x}" for member in sorted(listed, key=lambda member: member.get('name') in states)]
    retry(lambda: apply(client, Change('move-leader', own, [])), patience)
    for other in others:
        if other != own:
            retry(functools.partial(apply, private.etcd(survivor), Change('remove', other, [])), patience)
    return survivor


def read(cluster: Cluster, members: list[str], stored: bool, patience: float) -> Json:
    client = cluster.etcd(*members)
    listed = retry(lambda: client.call('cluster/member/list', linearizable=True), patience)['members']
    # A member that is briefly busy must not count as lost.
    found = in_parallel(lambda url: health.state(Client([url]), 7), client.endpoints)
    states = {state['id']: state for state in found if state}
    largest = max((state['size'] for state in states.values()), default=0)
    urls = [url for url, state in zip(client.endpoints, found) if state and stored]
    databases = read_each(lambda url: snapshot.learners(url, largest), urls)['values']

    def describe(member: Json) -> Json:
        number, learner, urls = int(member['ID']), member.get('isLearner', False), member['peerURLs']
        state = states.get(f'{number:x}')
        return {
            'id': f'{number:x}', 'name': member.get('name', ''), 'peer_url': urls[0], 'host_url': urls[1] if urls[1:] else None,
            'learner': learner, 'healthy': bool(state and (learner or state['healthy'])), 'leader': bool(state and state['leads']),
            'stored_as_learner': not learner and any(number in learners for learners in databases.values()),
        }

    return {
        'members': sorted(map(describe, listed), key=lambda member: member['peer_url']), 'database_read': bool(databases),
        'full': any('NOSPACE' in state['alarms'] for state in states.values()),
        'forgets_promotions': any(state['version'] in FORGETFUL for state in states.values()),
    }
