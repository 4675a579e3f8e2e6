"""Patroni's REST API."""
import base64
import contextlib
import json
import os

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import SECRETS, Failure, Json, describe, read_each, secret, wait_until


def send(cluster: Cluster, member: str, method: str, path: str, body: str = '', timeout: float = 8) -> tuple[int, str]:
    url = f'https://{cluster.host(member)}:{cluster.rest_port}{path}'
    if method == 'GET':
        return network.request(method, url, body, timeout)
    # During a rotation, some members still have the earlier password.
    for name in ('restapi_password', 'restapi_password.earlier'):
        login = base64.b64encode(os.fsencode(f'{cluster.rest_user}:{secret(name)}')).decode()
        status, text = network.request(method, url, body, timeout, Authorization=f'Basic {login}')
        if status != 401 or not (SECRETS / 'restapi_password.earlier').exists():
            break
    return status, text


def get(cluster: Cluster, member: str, path: str, timeout: float = 8) -> Json:
    status, text = send(cluster, member, 'GET', path, timeout=timeout)
    if status == 200:
        with contextlib.suppress(ValueError):
            return json.loads(text)
    raise Failure(f'{member} returned no valid response for {path} (status {status})')


def request(cluster: Cluster, members: list[str], each: bool, method: str, path: str, body: str, timeout: float) -> list[Json]:
    """Returns the response of the first member that can be reached, or of each."""
    responses: list[Json] = []
    errors: list[OSError] = []
    for member in members:
        try:
            if each or not responses:
                status, text = send(cluster, member, method, path, body, timeout)
                responses.append({'member': member, 'status': status, 'text': text})
        except OSError as error:
            errors.append(error)
    if not responses:
        message = '; '.join(map(describe, errors))
        if all(isinstance(error, network.Unreachable) for error in errors):
            raise Failure(message, 'not-sent')
        raise Failure(message)
    return responses


def probe(cluster: Cluster, members: list[str]) -> Json:
    """Returns each member's state, and its view of the cluster. A member has a view only while it can read etcd."""
    views: Json = {'values': {}, 'errors': {}}

    def state(member: str) -> Json:
        try:
            status = get(cluster, member, '/patroni')
        except OSError:
            if all(network.refuses(cluster.host(member), port) for port in (cluster.rest_port, cluster.port)):
                return {'leads': False, 'detail': 'connection refused by both Patroni and PostgreSQL', 'paused': False}
            raise
        try:
            views['values'][member] = get(cluster, member, '/cluster')
        except (Failure, OSError) as error:
            views['errors'][member] = describe(error)
        leads = status['role'] in ('primary', 'master', 'standby_leader') and status['state'] == 'running'
        return {'leads': leads, 'detail': f"{status['role']}, {status['state']}", 'paused': bool(status.get('pause'))}

    return {'states': read_each(state, members), 'views': views}


def release_standby(cluster: Cluster, leader: str, member: str, timeout: float) -> None:
    """Wakes the leader's loop until it has chosen another synchronous standby. Removing a setting that does not exist wakes it."""
    def released() -> bool:
        with contextlib.suppress(Failure, OSError):
            synchronous = [found['name'] for found in get(cluster, leader, '/cluster', 3)['members'] if found['role'] == 'sync_standby']
            if synchronous and member not in synchronous:
                return True
            send(cluster, leader, 'PATCH', '/config', '{"hapostgres_wake": null}', 3)
        return False

    wait_until(released, timeout, 0.4)
