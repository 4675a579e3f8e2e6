"""The client of pgBackRest: its commands, its errors and its configuration."""
import os
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hapg_agent.common import system
from hapg_agent.common.system import Failure, tail

# The directory of a repository's service.
HOME = '/var/lib/pgbackrest'
# The container's own configuration. reconfigure() gives pgBackRest a changed copy.
CONFIGURATION = Path(os.environ.get('PGBACKREST_CONFIG', '/etc/pgbackrest/pgbackrest.conf'))
# Seconds. pgBackRest itself waits for minutes if a repository accepts the connection and does not respond.
PATIENCE = 300
QUIET = ('--log-level-console=off', '--log-level-stderr=error')

# The exit codes for a missing file with --ignore-missing, and for a lock that another process holds. Errors start at 25.
MISSING, LOCKED = 1, 50
CHECKSUM_ERROR, FORMAT_ERROR, TRUNCATED_FILE, MISSING_FILE, CRYPTO_ERROR = 26, 29, 42, 55, 95


class Unreadable(Failure):
    """The contents of a repository are unknown."""


class Missing(Unreadable):
    """archive-get, or a command with --ignore-missing, has not found its file."""


class RestoreFailure(Failure):
    """The code is 'corrupt' if another backup may succeed."""

    def __init__(self, status: int, log: str) -> None:
        is_unusable = status in (CHECKSUM_ERROR, FORMAT_ERROR, TRUNCATED_FILE, MISSING_FILE, CRYPTO_ERROR)
        super().__init__(f'pgBackRest could not restore the backup: {tail(log, 5)}', 'corrupt' if is_unusable else 'failed')
        self.status, self.log = status, log


def is_corrupt(status: int, message: str) -> bool:
    """Whether an error means that a file was read and has wrong content. A failed TLS connection is a CryptoError, too."""
    return status in (CHECKSUM_ERROR, FORMAT_ERROR, CRYPTO_ERROR) and not re.search('certificate|TLS', message)


def last_error(log: str) -> str:
    """Includes the indented hints. Returns an empty string if the log has no error."""
    errors = re.findall(r'ERROR: \[\d+\]: .*(?:\n +.*)*', log)
    return ' '.join(errors[-1].split())[:1500] if errors else ''


def failure(status: int, log: str) -> Failure:
    return Failure(last_error(log) or tail(log, 3) or f'pgbackrest exited with code {status}', 'locked' if status == LOCKED else 'failed')


def stanza() -> str:
    return os.environ['PGBACKREST_STANZA']


def is_stopped() -> bool:
    """Whether the repository of this container rejects writes, because it belongs to another cluster or its owner is unknown."""
    return os.path.exists(f'{HOME}/lock/{stanza()}.stop')


def settings(pattern: str) -> dict[str, str]:
    """Returns the options whose names match a regular expression."""
    return dict(re.findall(rf'(?m)^({pattern})=(.+)$', CONFIGURATION.read_text()))


def reconfigure(path: Path, omitted: str, added: str = '') -> None:
    """Makes all later commands use a copy of the configuration, without the lines whose start matches a regular expression."""
    path.write_text(re.sub(rf'(?m)^{omitted}.*\n', '', CONFIGURATION.read_text()) + added)
    os.environ['PGBACKREST_CONFIG'] = str(path)


def use_repository(number: int) -> None:
    """Hides the other repositories, because pgBackRest 2.55.1 reads all but the first as unencrypted."""
    reconfigure(Path(tempfile.gettempdir(), f'repository-{number}.conf'), rf'repo(?!{number}-)\d+-')


def load_credentials() -> None:
    """Gives a job the passphrase and the credentials that the entrypoint gives to the repository's service."""
    environment = system.run('bash', '-c', 'source /usr/local/bin/repository-secrets && env --null')
    os.environ.update(re.findall(r'(?:^|\0)(PGBACKREST_REPO\w+)=([^\0]*)', environment))


def start(*arguments: str, **options: Any) -> subprocess.Popen[Any]:
    """By default, the command writes to the container's log."""
    return subprocess.Popen(['pgbackrest', *arguments], **options)


def execute(*arguments: str | Path, timeout: float | None = None, input: bytes = b'') -> subprocess.CompletedProcess[bytes]:
    return subprocess.run(['pgbackrest', *arguments], input=input, capture_output=True, timeout=timeout, cwd='/tmp', check=False)


def run(*arguments: str) -> str:
    """Runs a command without a time limit. The code of its failure is 'locked' if another command is in progress."""
    result = execute(*QUIET, *arguments)
    if result.returncode:
        raise failure(result.returncode, (result.stderr or result.stdout).decode(errors='replace'))
    return result.stdout.decode(errors='replace')


def read(*arguments: str | Path, patience: float = PATIENCE, input: bytes = b'') -> bytes:
    """Raises Unreadable for any error."""
    command = next(argument for argument in map(str, arguments) if not argument.startswith('--'))
    try:
        result = execute(*QUIET, *arguments, timeout=patience, input=input)
    except subprocess.TimeoutExpired:
        raise Unreadable(f'pgbackrest {command} did not respond within {patience:.0f} s') from None
    if result.returncode == MISSING and not result.stderr:
        raise Missing(f'pgbackrest {command} did not find {arguments[-1]}')
    if result.returncode:
        error = ' '.join(result.stderr.decode(errors='replace').split())
        raise Unreadable(f'pgbackrest {command} exited with code {result.returncode}: {error}')
    return result.stdout


def ask(*arguments: str, patience: float = PATIENCE) -> str:
    """If the passphrase is wrong, the output contains raw bytes."""
    return read(*arguments, patience=patience).decode(errors='replace')


def store(path: str, text: str, patience: float) -> None:
    """Writes a file into the repository without encryption."""
    read('--raw', 'repo-put', path, patience=patience, input=text.encode())


def fetch_wal(name: str, target: Path, *options: str, patience: float = PATIENCE) -> bool:
    """Returns False if the archive does not have the file."""
    try:
        read(*options, 'archive-get', name, target, patience=patience)
    except Missing:
        return False
    return True


def restore(backup: str, *options: str) -> None:
    result = execute('--log-level-console=warn', f'--set={backup}', *options, 'restore')
    if result.returncode:
        raise RestoreFailure(result.returncode, (result.stdout + result.stderr).decode(errors='replace'))
