"""Deletes the HAPostgres images that this host does not need."""
import contextlib
import re

from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Failure, Json
from hapg_agent.host import engine

IMPLIED = r'^(127\.0\.0\.1:1|docker\.io)/'


def spellings(reference: str) -> set[str]:
    """A service names an image by its tag and digest together. The engine lists them separately, and a local image has two names."""
    name, _, digest = re.sub(IMPLIED, '', reference).partition('@')
    return {name, f'{repository(name)}@{digest}'} - {repository(name)} if digest else {name, f'{name}:latest'}


def repository(reference: str) -> str:
    return re.sub(f'{IMPLIED}|:[^/]*$', '', reference.partition('@')[0])


def among(names: list[str], references: list[str]) -> list[str]:
    known = {spelling for reference in references for spelling in spellings(reference)}
    return [name for name in names if spellings(name) & known]


def major(reference: str) -> int:
    return int(found[1]) if (found := re.search(r'-pg(\d+)', reference)) else 0


def select(images: list[Json], needed: list[str], current: list[str], retired: list[str]) -> dict[str, list[str]]:
    """Returns the names to delete, by image ID. An image that is newer than the current one may await the next deployment."""
    names = {image['Id']: (image.get('RepoTags') or []) + (image.get('RepoDigests') or []) for image in images}
    newest = {
        repository(name): (major(name), image['Created']) for image in images for name in current if among(names[image['Id']], [name])
    }
    selected = {}
    for image in images:
        own, tags = names[image['Id']], [tag for tag in image.get('RepoTags') or [] if not tag.startswith('<none>')]
        if image['Id'] in needed:
            continue
        if among(own, needed):
            # If its last tag is deleted, the image is deleted too.
            selected[image['Id']] = sorted(set(among(tags, retired)) - set(among(tags, needed))) if among(tags, needed) else []
        else:
            selected[image['Id']] = [
                name for name in tags or own
                if among([name], retired) or (
                    (limit := newest.get(repository(name))) and major(name) <= limit[0] and image['Created'] < limit[1])
            ]
    return {id: found for id, found in selected.items() if found}


def remove_unused(cluster: Cluster, needed: list[str], current: list[str], retired: list[str]) -> list[str]:
    """Returns the deleted names. An image is kept if a container uses it, except for the cluster's own stopped containers."""
    selected = select(engine.call('GET', '/images/json', digests='1'), needed, current, retired)
    in_use = set()
    for container in engine.call('GET', '/containers/json', all='1'):
        if container['ImageID'] not in selected or among([container['Image']], needed):
            continue
        if (container['Labels'] or {}).get('com.docker.stack.namespace') == cluster.name and container['State'] in ('exited', 'dead'):
            # Swarm may be removing the container too.
            with contextlib.suppress(Failure):
                engine.call('DELETE', f"/containers/{container['Id']}")
        else:
            in_use.add(container['ImageID'])
    return [name for id in selected.keys() - in_use for name in selected[id] if engine.call('DELETE', f'/images/{name}') is not None]
