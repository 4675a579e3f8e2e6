"""Keeps two clusters from writing into one archive. Both may have one system id: a restored cluster has that of the other, and a copied one.

A repository names the swarm to whose cluster it belongs, in a file of its own. pgBackRest's own lock file (`pgbackrest stop`) lets nobody
write by the server here while that is another swarm, or not known. Reading goes on.
"""
import contextlib
import json
import os
import time
from typing import Optional

from hapg_agent.common import patroni, pgbackrest, service, tls
from hapg_agent.common.system import Failure
from hapg_agent.repository import contents

# Seconds between two looks: where the owner is known, where it is not, and for WAL of another cluster.
PAUSE = 30
SOON = 2
LOOKS = 10

# Seconds. A bucket that is away must not be taken for one that answers slowly.
PATIENCE = 60

OURS, FREE, OTHERS = 'ours', 'free', 'others'

MEANING = {
    OURS: 'the archive belongs to this cluster',
    FREE: 'the archive contains WAL from an unrecognized cluster; writes are disabled',
    OTHERS: 'the archive belongs to a cluster of the same name in another swarm; writes are disabled',
}


def own_swarm() -> str:
    """Returns an empty string if `docker stack deploy` created the service. The owner is not checked then."""
    return os.environ.get('HAPG_SWARM', '')


def state(record: dict, swarm: str) -> str:
    """Of a record {'swarm': the owner, 'not': those that restored its data while they did not know the owner}."""
    if record.get('swarm'):
        return OURS if record['swarm'] == swarm else OTHERS
    return OTHERS if swarm in record.get('not', []) else FREE


def path() -> str:
    # Beside pgBackRest's own directories: it makes no stanza in one that is not empty.
    return f"hapostgres/{pgbackrest.stanza()}.json"


def read() -> dict:
    """The record; empty where the repository has none."""
    try:
        return dict(json.loads(pgbackrest.ask('--raw', '--ignore-missing', 'repo-get', path(), patience=PATIENCE)))
    except pgbackrest.Missing:
        return {}
    except (TypeError, ValueError) as fault:
        raise pgbackrest.Unreadable(f'{path()} in the repository is not a valid ownership record: {fault}') from fault


def write(record: dict) -> None:
    pgbackrest.store(path(), json.dumps(record), PATIENCE)


def system_id() -> Optional[int]:
    """That of the members' data; None where no member says it."""
    for member in pgbackrest.settings(r'pg\d+-host').values():
        with contextlib.suppress(OSError, Failure, KeyError):
            return int(patroni.Api(member, context=tls.client()).get('/patroni', 3)['database_system_identifier'])
    return None


def claimable(holdings: contents.Holdings, members: Optional[int]) -> bool:
    """Whether a repository that names nobody is this cluster's: it is empty, or has been written by an earlier release."""
    return holdings.current is None or members in [d.system_id for d in holdings.databases if d.id == holdings.current]


def allow(found: Optional[str]) -> None:
    """Lets pgBackRest write only where the repository is ours. What writes already goes on where the owner is just not known."""
    command = {OURS: ['start'], OTHERS: ['--force', 'stop']}.get(found, ['stop'])
    pgbackrest.run(*command)


def look(swarm: str) -> str:
    """Whose the repository is. One that names nobody and is this cluster's gets its name."""
    found = state(read(), swarm)
    if found == FREE and claimable(contents.read(patience=PATIENCE), system_id()):
        write({'swarm': swarm})
        found = state(read(), swarm)
    return found


def guard(swarm: str) -> None:
    said = None
    while True:
        try:
            found = look(swarm)
            text = MEANING[found]
        except pgbackrest.Unreadable as fault:
            found, text = None, f'could not read the owner of the archive, so writes are disabled: {fault}'
        if text != said:
            allow(found)
            service.log('archive-owner', text)
            said = text
        time.sleep(PAUSE if found in (OURS, OTHERS) else SOON)


def newest() -> tuple:
    """The newest WAL file, and when it arrived; now where there is none."""
    holdings = contents.read(patience=PATIENCE)
    archive = max((a for a in holdings.archives if a.database == holdings.current), key=lambda a: a.last, default=None)
    if archive is None:
        return '', time.time()
    directory = f"archive/{pgbackrest.stanza()}/{archive.id}/{archive.last[:16]}"
    files = json.loads(pgbackrest.ask('--output=json', 'repo-ls', directory))
    return archive.last, max(f['time'] for name, f in files.items() if name.startswith(archive.last))


def take(swarm: str, silence: float) -> bool:
    """Waits until the archive has been silent for so many seconds, and names this swarm. Returns False if more WAL arrives."""
    if state(read(), swarm) == OURS:
        return True
    first, arrived = newest()
    while newest()[0] == first:
        rest = arrived + silence - time.time()
        if rest <= 0:
            write({'swarm': swarm})
            allow(OURS)
            return True
        time.sleep(min(rest, LOOKS))
    return False


def leave(swarm: str) -> None:
    record = read()
    if state(record, swarm) == FREE and contents.read(patience=PATIENCE).current is not None:
        write({'not': [*record.get('not', []), swarm]})


def check(swarm: str) -> str:
    record = read()
    if state(record, swarm) != OTHERS:
        return ''
    whose = f"swarm {record['swarm']}" if record.get('swarm') else 'another swarm'
    return (
        f'the archive belongs to a cluster in {whose}, so this cluster does not write to it. Set a different path or directory in '
        "backup.repositories. If the other cluster is permanently gone, run 'backup take-over' instead"
    )
