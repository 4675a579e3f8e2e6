"""A member's directory: its lock, its data, and the data that a restore has retained."""
import fcntl
import os
import re
import socket
import time
from pathlib import Path

from hapg_agent.common import disk, server, wal
from hapg_agent.common.system import Failure, retry, run

HOME = Path('/var/lib/postgresql')
DATA = HOME / 'data'
# The subdirectory with the private copy of a database restore.
WORKSPACE = 'database.restoring'
LOCK_WAIT = int(os.environ.get('HAPG_LOCK_WAIT', 120))


def lock(directory: Path, consequence: str, seconds: float = LOCK_WAIT) -> None:
    """Takes the lock of images/shared/hold-directory.sh until this process exits."""
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        retry(lambda: fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB), seconds, 0.1)
    except BlockingIOError:
        holder = disk.read(directory / '.hapostgres.lock').strip() or 'a process on this host'
        raise Failure(f"{str(directory).removeprefix('/host')} is still in use by {holder}: {consequence}") from None


def hold() -> None:
    """A container may still run on a host that was partitioned. A member that starts meanwhile waits for this job."""
    lock(HOME, 'nothing was changed')
    since = time.strftime('%F %T', time.gmtime())
    (HOME / '.hapostgres.lock').write_text(f'container {socket.gethostname()}, which has held it since {since} UTC\n')


def tablespaces(data: Path) -> dict[Path, str]:
    return {link: os.readlink(link) for link in data.glob('pg_tblspc/*') if link.is_symlink()}


def move_tablespace(link: Path, target: str) -> None:
    os.rename(os.readlink(link), target)
    run('ln', '--symbolic', '--force', '--no-dereference', target, link)


def retain_tablespaces(id: str) -> None:
    """Restored data may have its tablespaces in the same locations. The current data remains usable."""
    for link, location in tablespaces(DATA).items():
        if link.is_dir():
            move_tablespace(link, f'{location}.before-{id}')
            # If the WAL creates a tablespace, its directory must exist.
            os.mkdir(location, 0o700)


def return_tablespaces(id: str) -> None:
    for link, location in tablespaces(DATA).items():
        if (original := location.removesuffix(f'.before-{id}')) != location:
            run('rm', '-rf', '--', original)
            move_tablespace(link, original)


def delete(data: Path) -> None:
    """Also deletes the directory's tablespaces, except those of the current data."""
    run('rm', '-rf', '--', *set(tablespaces(data).values()) - set(tablespaces(DATA).values()), data)


def retain(id: str) -> None:
    """Renames the data, so that the member makes a new copy."""
    hold()
    # The same restore may have retained this member's data before, and then continued on another member.
    while (HOME / f'data.before-{id}').exists():
        id += '-again'
    if DATA.exists():
        retain_tablespaces(id)
        disk.rename(DATA, HOME / f'data.before-{id}')


def discard() -> list[str]:
    retained = sorted(path for path in [*HOME.glob('data.before-*'), HOME / WORKSPACE] if path.is_dir())
    for data in retained:
        delete(data)
    return [data.name for data in retained]


def last_position() -> int:
    """The last WAL record of a stopped member is its shutdown checkpoint."""
    hold()
    if (control := server.control(DATA))[server.STATE] != 'shut down':
        raise Failure(f'PostgreSQL did not shut down cleanly: its state is "{control[server.STATE]}"')
    return wal.position(control[server.CHECKPOINT])


def disable_settings(names: list[str]) -> None:
    """Turns settings into comments. Unlike ALTER SYSTEM RESET, this needs no running server."""
    os.umask(0o077)
    file = DATA / 'postgresql.auto.conf'
    pattern = rf"(?im)^[ \t]*({'|'.join(map(re.escape, names))})(?![\w.])"
    disk.write(file, re.sub(pattern, r'# \g<0>', file.read_text(errors='surrogateescape')))
