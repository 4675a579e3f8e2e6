"""Upgrades a replica from the leader's new catalog and hard links to the replica's own tables and indexes."""
import json
import os
import re
from collections.abc import Container
from pathlib import Path

from hapg_agent.common.disk import files, remove
from hapg_agent.common.session import Session
from hapg_agent.common.system import Failure, run
from hapg_agent.storage.directory import DATA
from hapg_agent.upgrade.settings import WORK

PACKAGE = WORK / 'catalog.tar.gz'
LINKS = WORK / 'links.json'
CHUNK = 8 << 20


def pack(new: Path, last_segment: str, slots: Container[str]) -> None:
    """Archives the files that pg_upgrade created, and lists those that it linked. Patroni advances the given slots on replicas."""
    old = {file.stat().st_ino: str(file.relative_to(DATA)) for file in files(DATA / 'base')}
    links, packed = {}, []
    for path in new.rglob('*'):
        name = path.relative_to(new)
        if source := old.get(path.stat().st_ino):
            # A replica has only the initialization fork of an unlogged relation.
            if not path.with_name(re.split('[._]', path.name)[0] + '_init').exists():
                links[str(name)] = source
        elif not is_local(name, last_segment, slots):
            packed.append(f'new/{name}')
    LINKS.write_text(json.dumps(links))
    (WORK / 'packed').write_text('\n'.join(['new', *packed, LINKS.name]))
    run('tar', '--create', '--file', PACKAGE, '-I', 'gzip -1', '--directory', WORK, '--no-recursion', '--files-from', WORK / 'packed')


def is_local(name: Path, last_segment: str, slots: Container[str]) -> bool:
    match name.parts:
        case ('pg_replslot', slot, *_):
            return slot not in slots
        case ('pg_wal', file):
            return len(file) == len(last_segment) and file > last_segment
    return False


def fetch(leader: Session, segment: str) -> None:
    if not leader.run('SELECT name FROM pg_ls_waldir() WHERE substr(name, 9) = %s', segment[8:]):
        raise Failure('the leader has removed the WAL that follows the upgrade')
    with open(PACKAGE, 'wb') as file:
        while chunk := leader.value('SELECT pg_read_binary_file(%s, %s, %s, true)', str(PACKAGE), file.tell(), CHUNK):
            file.write(chunk)


def unpack(new: Path) -> None:
    """Builds the new data directory without changing the old one."""
    remove(new)
    run('tar', '--extract', '--gzip', '--file', PACKAGE, '--directory', WORK)
    for name, source in json.loads(LINKS.read_text()).items():
        try:
            os.link(DATA / source, new / name)
        except FileNotFoundError:
            # PostgreSQL creates free space maps and visibility maps on demand.
            if not re.search('_(fsm|vm)', source):
                raise Failure(f'the file {source} is missing') from None
    (new / 'standby.signal').touch()
    run('sync', '--file-system', new)
