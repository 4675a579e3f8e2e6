"""Keeps two clusters from writing into one archive. Both may have one system id: a restored cluster has that of the other, and a copied one.

A repository names the swarm to whose cluster it belongs, in a file of its own. pgBackRest's own lock file (`pgbackrest stop`) lets nobody
write by the server here while that is another swarm, or not known. Reading goes on.

  archive-owner guard           looks again and again, for as long as the container runs
  archive-owner show            says whose the repository is, as JSON
  archive-owner check           says what is wrong where it is another cluster's, and nothing where it is not
  archive-owner leave           before data of it is restored: a repository that names nobody is not this cluster's by its data alone
  archive-owner take SECONDS    takes it over, once no WAL has arrived for so long. It ends with 3 where some does: another cluster archives

HAPG_SWARM is the id of this swarm.
"""
import json
import os
import re
import subprocess
import sys
import time
from typing import Optional

import hapostgres_repository as repository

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

FOREIGN_WAL = 3


def state(record: dict, swarm: str) -> str:
    """Of a record {'swarm': the owner, 'not': those that restored its data while they did not know the owner}."""
    if record.get('swarm'):
        return OURS if record['swarm'] == swarm else OTHERS
    return OTHERS if swarm in record.get('not', []) else FREE


def path() -> str:
    # Beside pgBackRest's own directories: it makes no stanza in one that is not empty.
    return f"hapostgres/{os.environ['PGBACKREST_STANZA']}.json"


def read() -> dict:
    """The record; empty where the repository has none."""
    command = ['pgbackrest', '--log-level-console=off', '--log-level-stderr=error', '--raw', '--ignore-missing', 'repo-get', path()]
    try:
        answer = subprocess.run(command, capture_output=True, encoding='utf-8', errors='replace', timeout=PATIENCE)
    except subprocess.TimeoutExpired:
        raise repository.Unreadable(f'no response within {PATIENCE} s') from None
    # 1 is a missing file, and nothing else: errors begin with 25.
    if answer.returncode == 1 and not answer.stderr:
        return {}
    if answer.returncode:
        raise repository.Unreadable(' '.join(answer.stderr.split()))
    try:
        return dict(json.loads(answer.stdout))
    except (TypeError, ValueError) as fault:
        raise repository.Unreadable(f'{path()} in the repository is not a valid ownership record: {fault}') from fault


def write(record: dict) -> None:
    command = ['pgbackrest', '--log-level-console=off', '--raw', 'repo-put', path()]
    subprocess.run(command, input=json.dumps(record), text=True, check=True, timeout=PATIENCE)


def system_id() -> Optional[int]:
    """That of the members' data; None where no member says it."""
    with open(os.environ.get('PGBACKREST_CONFIG', '/etc/pgbackrest/pgbackrest.conf')) as file:
        members = re.findall(r'^pg\d+-host=(.+)$', file.read(), re.MULTILINE)
    for member in members:
        command = ['curl', '--silent', '--max-time', '3', '--cacert', '/run/secrets/ca.crt', f'https://{member}:8008/patroni']
        answer = subprocess.run(command, capture_output=True, text=True).stdout
        if found := re.search(r'"database_system_identifier": "(\d+)"', answer):
            return int(found[1])
    return None


def claimable(holdings: repository.Holdings, members: Optional[int]) -> bool:
    """Whether a repository that names nobody is this cluster's: it is empty, or has been written by an earlier release."""
    return holdings.current is None or members in [d.system_id for d in holdings.databases if d.id == holdings.current]


def allow(found: Optional[str]) -> None:
    """Lets pgBackRest write only where the repository is ours. What writes already goes on where the owner is just not known."""
    command = {OURS: ['start'], OTHERS: ['--force', 'stop']}.get(found, ['stop'])
    subprocess.run(['pgbackrest', '--log-level-console=off', *command], check=True)


def look(swarm: str) -> str:
    """Whose the repository is. One that names nobody and is this cluster's gets its name."""
    found = state(read(), swarm)
    if found == FREE and claimable(repository.read(patience=PATIENCE), system_id()):
        write({'swarm': swarm})
        found = state(read(), swarm)
    return found


def guard(swarm: str) -> None:
    said = None
    while True:
        try:
            found = look(swarm)
            text = MEANING[found]
        except (repository.Unreadable, subprocess.SubprocessError) as fault:
            found, text = None, f'could not read the owner of the archive, so writes are disabled: {fault}'
        if text != said:
            allow(found)
            print(f'archive-owner: {text}', file=sys.stderr, flush=True)
            said = text
        time.sleep(PAUSE if found in (OURS, OTHERS) else SOON)


def newest() -> tuple:
    """The newest WAL file, and when it arrived; now where there is none."""
    holdings = repository.read(patience=PATIENCE)
    archive = max((a for a in holdings.archives if a.database == holdings.current), key=lambda a: a.last, default=None)
    if archive is None:
        return '', time.time()
    directory = f"archive/{os.environ['PGBACKREST_STANZA']}/{archive.id}/{archive.last[:16]}"
    files = json.loads(repository.ask('--output=json', 'repo-ls', directory))
    return archive.last, max(f['time'] for name, f in files.items() if name.startswith(archive.last))


def take(swarm: str, silence: float) -> int:
    """Waits until the archive has been silent for so many seconds, and names this swarm."""
    if state(read(), swarm) == OURS:
        return 0
    first, arrived = newest()
    while newest()[0] == first:
        rest = arrived + silence - time.time()
        if rest <= 0:
            write({'swarm': swarm})
            allow(OURS)
            return 0
        time.sleep(min(rest, LOOKS))
    return FOREIGN_WAL


def leave(swarm: str) -> None:
    record = read()
    if state(record, swarm) == FREE and repository.read(patience=PATIENCE).current is not None:
        write({'not': [*record.get('not', []), swarm]})


def show(swarm: str) -> dict:
    record = read()
    return {'owner': state(record, swarm), 'swarm': record.get('swarm'), 'archived': newest()[1]}


def check(swarm: str) -> str:
    record = read()
    if state(record, swarm) != OTHERS:
        return ''
    whose = f"swarm {record['swarm']}" if record.get('swarm') else 'another swarm'
    return (
        f'the archive belongs to a cluster in {whose}, so this cluster does not write to it. Set a different path or directory in '
        "backup.repositories. If the other cluster is permanently gone, run 'backup take-over' instead"
    )


def main(command: str, *arguments: str) -> int:
    # Empty where `docker stack deploy` made the service: nothing is known of owners then.
    swarm = os.environ.get('HAPG_SWARM', '')
    if command == 'guard':
        guard(swarm)
    elif command == 'take':
        return take(swarm, float(arguments[0]))
    elif command == 'leave':
        leave(swarm)
    elif command == 'check':
        print(check(swarm) if swarm else '')
    else:
        print(json.dumps(show(swarm)))
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main(*sys.argv[1:]))
    except repository.Unreadable as fault:
        sys.exit(f'could not read the owner of the archive: {fault}')
