"""The jobs that use Patroni's REST API."""
import contextlib

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common import https, patroni
from hapg_agent.common.system import Failure, Json, describe, read_each, wait_until


def request(cluster: Cluster, members: list[str], each: bool, method: str, path: str, body: str, timeout: float) -> list[Json]:
    """Returns the response of the first member that can be reached, or of each."""
    responses: list[Json] = []
    errors: list[OSError] = []
    for member in members:
        try:
            if each or not responses:
                status, text = cluster.patroni(member).send(method, path, body, timeout)
                responses.append({'member': member, 'status': status, 'text': text})
        except OSError as error:
            errors.append(error)
    if not responses:
        message = '; '.join(map(describe, errors))
        if all(isinstance(error, https.Unreachable) for error in errors):
            raise Failure(message, 'not-sent')
        raise Failure(message)
    return responses


def probe(cluster: Cluster, members: list[str]) -> Json:
    """Returns each member's state, and its view of the cluster. A member has a view only while it can read etcd."""
    views: Json = {'values': {}, 'errors': {}}

    def state(member: str) -> Json:
        try:
            status = cluster.patroni(member).get('/patroni')
        except OSError:
            if all(network.refuses(cluster.host(member), port) for port in (cluster.rest_port, cluster.port)):
                return {'leads': False, 'detail': 'connection refused by both Patroni and PostgreSQL', 'paused': False}
            raise
        try:
            views['values'][member] = cluster.patroni(member).get('/cluster')
        except (Failure, OSError) as error:
            views['errors'][member] = describe(error)
        return {'leads': patroni.is_leading(status), 'detail': f"{status['role']}, {status['state']}", 'paused': bool(status.get('pause'))}

    return {'states': read_each(state, members), 'views': views}


def release_standby(cluster: Cluster, leader: str, member: str, timeout: float) -> None:
    """Wakes the leader's loop until it has chosen another synchronous standby. Removing a setting that does not exist wakes it."""
    def released() -> bool:
        with contextlib.suppress(Failure, OSError):
            members = cluster.patroni(leader).get('/cluster', 3)['members']
            synchronous = [found['name'] for found in members if found['role'] == 'sync_standby']
            if synchronous and member not in synchronous:
                return True
            cluster.patroni(leader).send('PATCH', '/config', '{"hapostgres_wake": null}', 3)
        return False

    wait_until(released, timeout, 0.4)
