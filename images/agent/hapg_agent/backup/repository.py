"""Jobs that run with the image, storage and secrets of a repository's service."""
import contextlib
import os
import subprocess
import time
from collections.abc import Iterator

from hapg_agent.common import pgbackrest
from hapg_agent.common.pgbackrest import Unreadable
from hapg_agent.common.system import Failure, Json, retry, wait_until
from hapg_agent.repository import owner, schedule, verification
from hapg_agent.repository.service import Interrupted, NotDone, Repository


@contextlib.contextmanager
def access(unreadable: str = 'the repository could not be read') -> Iterator[None]:
    pgbackrest.load_credentials()
    try:
        yield
    except Unreadable as fault:
        raise Failure(f'{unreadable}: {fault}') from None


@access('could not read the owner of the archive')
def refusal() -> str | None:
    """Returns why the repository rejects this cluster's WAL."""
    return owner.check(swarm) or None if (swarm := owner.own_swarm()) else None


def require_ownership() -> None:
    if reason := refusal():
        raise Failure(reason)


@access()
def facts() -> Json:
    return {'facts': schedule.facts(schedule.configured_times(), schedule.configured_retention()), 'refusal': refusal()}


@access('could not read the owner of the archive')
def ownership(action: list[str], swarm: str) -> str:
    """The actions are 'leave', 'take SECONDS' and 'show', which returns the owner."""
    match action:
        case ['show']:
            return owner.state(owner.read(), swarm)
        case ['leave']:
            owner.leave(swarm)
        case ['take', silence] if not owner.take(swarm, float(silence)):
            raise Failure('another cluster is writing to the archive', 'foreign-wal')
    return ''


@access()
def check() -> None:
    def has_stanza() -> bool:
        with contextlib.suppress(Failure):
            return 'archive.info' in pgbackrest.run('repo-ls', f'archive/{pgbackrest.stanza()}')
        return False

    require_ownership()
    # The service creates the stanza when the cluster first starts. The archiver then waits a minute, because its first attempts failed.
    wait_until(has_stanza, 90, 1)
    pgbackrest.run('--archive-timeout=90', 'check')


@access()
def back_up(kind: str) -> None:
    require_ownership()
    os.environ['PGBACKREST_LOG_LEVEL_CONSOLE'] = 'warn'
    # A verification may need all of /tmp.
    with open(os.memfd_create('log'), 'w+', errors='replace') as output:
        def log() -> str:
            output.seek(0)
            return output.read()

        try:
            schedule.take(Repository(output), Repository.read(), kind)
        except NotDone as fault:
            raise Failure(str(fault)) from None
        except Interrupted as cause:
            raise Failure(f"{cause} (pgBackRest: {pgbackrest.last_error(log()) or 'no message'})", 'interrupted') from None
        except subprocess.CalledProcessError as failure:
            raise pgbackrest.failure(failure.returncode, log()) from None


@access()
def back_up_if_due() -> None:
    """The repository's schedule may already be taking the backup."""
    while schedule.facts(schedule.configured_times(), schedule.configured_retention())['due'] == 'full':
        try:
            return back_up('full')
        except Failure as failure:
            if failure.code != 'locked':
                raise
        time.sleep(5)


@access()
def verify() -> Json:
    return verification.run()


@access()
def update_stanza() -> None:
    """Makes the repository accept the WAL of the current database cluster. A running backup holds pgBackRest's lock."""
    def attempt() -> None:
        try:
            pgbackrest.run('stanza-create')
        except Failure:
            pgbackrest.run('stanza-upgrade')

    retry(attempt, 120, 5)
