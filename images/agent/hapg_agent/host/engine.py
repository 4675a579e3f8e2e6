"""The host's own Docker Engine."""
import contextlib
import http.client
import json
import socket
import time
import urllib.parse
from pathlib import Path
from typing import Any

from hapg_agent.cluster import Cluster
from hapg_agent.common.system import TIME_SCALE, Failure, Json, read_each, retry

KILL_POSTMASTER = ['bash', '-c', 'kill -KILL $(head -n 1 /var/lib/postgresql/data/postmaster.pid)']
KILL_PATRONI = ['bash', '-c', 'grep -lsx patroni /proc/[0-9]*/comm | cut -d / -f 3 | while read -r pid; do kill -KILL $pid; done']


def on_host(path: str) -> Path:
    return Path(f'/host{path}')


def address() -> Path | None:
    """On most hosts, /var/run is an absolute link, which leads out of the mount."""
    return next((path for path in map(on_host, ('/run/docker.sock', '/var/run/docker.sock')) if path.is_socket()), None)


def call(method: str, path: str, body: Json | None = None, **query: str) -> Any:
    """Returns None if the object does not exist."""
    if not (found := address()):
        raise Failure('no Docker socket at /run/docker.sock')
    with contextlib.closing(http.client.HTTPConnection('docker')) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(30 * TIME_SCALE)
        connection.sock.connect(str(found))
        url = f'{path}?{urllib.parse.urlencode(query)}'
        try:
            connection.request(method, url, json.dumps(body) if body else None, {'Content-Type': 'application/json'})
            response = connection.getresponse()
            text = response.read().decode(errors='replace')
            if response.status < 300:
                return json.loads(text) if method == 'GET' or text.startswith('{') else {}
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise OSError(f'Docker Engine returned no valid response for {path}: {error}') from error
    if response.status == 404:
        return None
    raise Failure(f'Docker Engine returned status {response.status} for {path}: {text.strip()}')


def directories() -> list[str]:
    """Returns the directories of containers and images. The containerd image store is outside of Docker's data root."""
    info = (call('GET', '/info') if address() else None) or {}
    uses_containerd = 'io.containerd.snapshotter' in str(info.get('DriverStatus'))
    return [info.get('DockerRootDir', '/var/lib/docker'), *['/var/lib/containerd'] * uses_containerd]


def containers(label: str, *states: str) -> list[Json]:
    return call('GET', '/containers/json', all='1', filters=json.dumps({'label': [f'com.docker.{label}'], 'status': states}))


def statistics(cluster: Cluster) -> Json:
    """Takes two samples of each container. Without one-shot, the engine takes up to two seconds for its own pair."""
    def sample(name: str) -> Json:
        if not (found := call('GET', f'/containers/{name}/stats', None, **{'stream': 'false', 'one-shot': 'true'})):
            raise Failure('the container has exited')
        if not {'cpu_stats', 'memory_stats'} <= found.keys():
            raise Failure('the response is incomplete')
        return found

    def usage(name: str) -> Json:
        before = sample(name)['cpu_stats']
        time.sleep(0.25)
        after = sample(name)
        cpu, memory = after['cpu_stats'], after['memory_stats']
        elapsed = cpu.get('system_cpu_usage', 0) - before['system_cpu_usage'] if 'system_cpu_usage' in before else 0
        used = cpu['cpu_usage']['total_usage'] - before['cpu_usage']['total_usage'] if elapsed > 0 else 0
        return {
            'cpu_percent': 100 * used / elapsed * cpu.get('online_cpus', 1) if elapsed > 0 else None, 'memory_limit': memory.get('limit'),
            # Like 'docker stats', this excludes the cache that the kernel can drop immediately.
            'memory': memory['usage'] - memory.get('stats', {}).get('inactive_file', 0) if 'usage' in memory else None,
        }

    return read_each(usage, [found['Names'][0][1:] for found in containers(f'stack.namespace={cluster.name}', 'running', 'paused')])


def may_be_pulled(image: Json) -> bool:
    """The containerd image store gives every image a digest. It annotates a loaded image, and Engine 29 also records builds and pulls."""
    identity, annotations = image.get('Identity') or {}, image.get('Descriptor', {}).get('annotations', {})
    is_own = identity.get('Build') or 'io.containerd.image.name' in annotations
    return bool(identity.get('Pull') or (image.get('RepoDigests') and not is_own))


def tag(images: list[str], registry: str) -> list[str]:
    """Returns the tagged images. An image that may have been pulled from Docker Hub is skipped."""
    local = [image for image in images if (found := call('GET', f'/images/{image}/json')) and not may_be_pulled(found)]
    for image in local:
        repository, _, version = image.rpartition(':')
        call('POST', f'/images/{image}/tag', repo=f'{registry}/{repository}', tag=version)
    return local


def kill(service: str, only_postgres: bool) -> None:
    if not (found := containers(f'swarm.service.name={service}', 'running')):
        raise Failure(f'{service} has no running container on this host')
    container = f"/containers/{found[0]['Id']}"
    if not only_postgres:
        call('POST', f'{container}/kill', signal='KILL')
        return
    execute(container, KILL_POSTMASTER, 'the postmaster could not be killed')


def restart_patroni(service: str) -> None:
    """The entrypoint starts Patroni again, and PostgreSQL keeps running."""
    for found in containers(f'swarm.service.name={service}', 'running'):
        execute(f"/containers/{found['Id']}", KILL_PATRONI, 'Patroni could not be killed')


def execute(container: str, command: list[str], failure: str) -> None:
    process = call('POST', f'{container}/exec', {'AttachStdout': True, 'AttachStderr': True, 'User': '999:999', 'Cmd': command})
    call('POST', f"/exec/{process['Id']}/start", {'Detach': False})
    if call('GET', f"/exec/{process['Id']}/json")['ExitCode'] != 0:
        raise Failure(failure)


def remove_volume(stack: str, volume: str) -> bool:
    """Returns whether the volume existed. It is in use until its containers are removed, and Swarm keeps a few that have exited."""
    def attempt() -> bool:
        for container in containers(f'stack.namespace={stack}', 'exited', 'dead', 'created'):
            with contextlib.suppress(Failure):
                call('DELETE', f"/containers/{container['Id']}")
        return call('DELETE', f'/volumes/{volume}') is not None

    return retry(attempt, 10 if address() else 0)
