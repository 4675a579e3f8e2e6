"""What the repositories contain."""
import json
import re
import time
from typing import Any

from hapg_agent.cluster import Cluster
from hapg_agent.common import pgbackrest, wal
from hapg_agent.common.system import SECRETS, Failure, Json, in_parallel


def parse(info: str) -> Any:
    """pgBackRest prints raw bytes of a file that it cannot decrypt. It exits with 0 even if it could read nothing."""
    return json.loads(info, strict=False)


def ask(cluster: Cluster, repository: str, number: int, port: int, *arguments: str) -> tuple[int, str, str]:
    """Asks one repository over the network. If pgBackRest 2.55.1 asks several, it reads all but the first as unencrypted."""
    options = {
        '': cluster.host(repository), '-type': 'tls', '-port': port, '-ca-file': SECRETS / 'ca.crt',
        '-cert-file': SECRETS / 'backup-client.crt', '-key-file': SECRETS / 'backup-client.key',
    }
    result = pgbackrest.execute(
        '--no-config', '--log-level-file=off', *pgbackrest.QUIET, '--io-timeout=10', f'--repo={number}',
        *(f'--repo{number}-host{option}={value}' for option, value in options.items()), *arguments,
    )
    return result.returncode, result.stdout.decode(errors='replace'), result.stderr.decode(errors='replace')


def read(cluster: Cluster, stanza: str, repositories: list[str], port: int) -> list[object]:
    def info(name: str) -> object:
        number = repositories.index(name) + 1
        status, output, error = ask(cluster, name, number, port, f'--stanza={stanza}', '--lock-path=/tmp', '--output=json', 'info')
        return {'fault': error.strip()} if status else parse(output)

    return in_parallel(info, repositories)


def recorded_facts(cluster: Cluster, stanza: str, repository: str, number: int, port: int) -> Json:
    """Reads the file of repository/recorded_facts.py, which exists only while the repository accepts this cluster's WAL."""
    location = f'--repo{number}-type=posix', f'--repo{number}-path=/dev/shm'
    status, output, error = ask(cluster, repository, number, port, f'--stanza={stanza}', *location, '--raw', 'repo-get', 'facts.json')
    if status or (record := json.loads(output))['expires'] < time.time():
        raise Failure(error.strip() or 'the record has expired')
    return {'facts': record['facts'], 'refusal': None}


def timelines(stanza: str, archive: str = '') -> list[int]:
    """Without an archive, includes those of earlier database clusters."""
    location = [f'archive/{stanza}/{archive}'] if archive else ['--recurse', f'archive/{stanza}']
    files = pgbackrest.run(f'--stanza={stanza}', '--filter=[.]history$', 'repo-ls', *location)
    return [int(number, 16) for number in re.findall(r'([0-9A-F]{8})\.history', files)]


def last_timeline() -> int:
    pgbackrest.load_credentials()
    return max(timelines(pgbackrest.stanza()), default=1)


def archive_end(stanza: str) -> Json:
    pgbackrest.load_credentials()
    if not (found := parse(pgbackrest.run(f'--stanza={stanza}', '--output=json', 'info'))):
        raise Failure('the repository has no stanza')
    if not (archives := [archive for archive in found[0]['archive'] if archive['max']]):
        errors = [repository['status']['message'] for repository in found[0]['repo']]
        if any(error.startswith(('[FormatError]', '[CryptoError]')) and not re.search('certificate|TLS', error) for error in errors):
            raise Failure('backup_passphrase does not match the repository passphrase, or archive.info is corrupt')
        raise Failure('; '.join(error.splitlines()[0] for error in errors))
    newest = max(archives, key=lambda archive: archive['database']['id'])
    system = next(database['system-id'] for database in found[0]['db'] if database['id'] == newest['database']['id'])
    path = f"archive/{stanza}/{newest['id']}"
    # A restore archives the history of its timeline before any WAL.
    timeline = max([wal.timeline_of(newest['max']), *timelines(stanza, newest['id'])])
    history = pgbackrest.run(f'--stanza={stanza}', 'repo-get', f'{path}/{wal.history_name(timeline)}') if timeline > 1 else ''
    return {'system': str(system), 'newest': newest['max'], 'timeline': timeline, 'past': wal.ends(history)}


def annotate(note: str) -> None:
    """Adds KEY=VALUE to the newest undamaged full backup. With a quote in the key, pgBackRest 2.45 to 2.55 loses its list of backups."""
    if pgbackrest.is_stopped():
        raise Failure('the archive belongs to another cluster')
    pgbackrest.load_credentials()
    (found,) = parse(pgbackrest.run('--output=json', 'info'))
    for repository in found['repo']:
        # Only the codes 1 to 3 mean that there is no backup.
        if repository['status']['code'] > 3:
            raise Failure(f"the repository could not be read: {repository['status']['message'].splitlines()[0]}")
    if not (full := [backup['label'] for backup in found['backup'] if backup['type'] == 'full' and not backup.get('error')]):
        raise Failure('the first full backup has not finished yet')
    for _ in range(60):
        try:
            pgbackrest.run(f'--set={max(full)}', f'--annotation={note}', 'annotate')
            return
        except Failure as failure:
            if failure.code != 'locked':
                raise
        time.sleep(1)
    raise Failure('a backup is in progress')
