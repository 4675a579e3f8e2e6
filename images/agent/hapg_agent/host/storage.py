"""Creates and deletes the members' directories. A marker file names the owner, and nothing is deleted without it."""
import contextlib
import dataclasses
import os
from pathlib import Path

from hapg_agent.cluster import Cluster
from hapg_agent.common import disk
from hapg_agent.common.system import Failure, Json, describe, run
from hapg_agent.host import engine
from hapg_agent.storage.directory import lock

MARKER = '.hapostgres'


@dataclasses.dataclass(frozen=True)
class Directory:
    member: str
    path: str


def contents(path: Path) -> list[str]:
    """Omits what a new file system contains, and the product's own notes."""
    return sorted(name for name in os.listdir(path) if name != 'lost+found' and not name.startswith(MARKER))


def owner(path: Path) -> str:
    status = path.stat()
    return f'{status.st_uid}:{status.st_gid}:{status.st_mode & 0o7777:o}'


def is_marked(cluster: Cluster, directory: Directory) -> bool:
    if not (marker := engine.on_host(directory.path) / MARKER).exists():
        return False
    found, wanted = ' '.join(disk.read(marker).split()), f'cluster={cluster.name} member={directory.member}'
    if found != wanted:
        raise Failure(f'{directory.path} belongs to {found}, not to {wanted}: nothing in it was deleted or changed')
    return True


def prepare(cluster: Cluster, directories: list[Directory], recognized: list[Directory]) -> None:
    """A directory with contents but without a marker is accepted only if hapg has recognized its data."""
    for directory in directories:
        path = engine.on_host(directory.path)
        if not is_marked(cluster, directory):
            path.mkdir(parents=True, exist_ok=True)
            if directory not in recognized and (found := contents(path)):
                raise Failure(f'{directory.path} is not empty ({found[0]}) and has no marker file for this cluster')
            disk.write(path / MARKER, f'cluster={cluster.name}\nmember={directory.member}\n')
        if owner(path) != '999:999:700':
            lock(path, 'its owner and mode were not changed', 0)
            os.chown(path, 999, 999)
            path.chmod(0o700)


def delete_directory(cluster: Cluster, directory: Directory) -> bool:
    """Returns whether there was anything to delete."""
    path = engine.on_host(directory.path)
    if not path.exists() or not set(os.listdir(path)) - {'lost+found'}:
        return False
    if not is_marked(cluster, directory):
        raise Failure(f'{directory.path} has no marker file for this cluster, so nothing in it was deleted')
    lock(path, 'nothing in it was deleted')
    # The marker goes last, so that an interrupted deletion can be repeated.
    run('rm', '-rf', '--one-file-system', *(entry for entry in path.iterdir() if entry.name not in (MARKER, 'lost+found')))
    (path / MARKER).unlink()
    # A mount point cannot be removed.
    with contextlib.suppress(OSError):
        path.rmdir()
    return True


def delete(cluster: Cluster, volumes: list[str], directories: list[Directory]) -> Json:
    """Continues after an error. Returns what was deleted, and the errors."""
    if volumes:
        engine.call('GET', '/version')
    result: Json = {'volumes': [], 'directories': [], 'errors': []}
    for item in [*volumes, *directories]:
        try:
            if isinstance(item, str) and engine.remove_volume(cluster.name, item):
                result['volumes'].append(item)
            elif isinstance(item, Directory) and delete_directory(cluster, item):
                result['directories'].append(item.path)
        except (Failure, OSError) as error:
            result['errors'].append(describe(error))
    return result
