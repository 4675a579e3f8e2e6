"""Restores the files of a selected backup, and replays the WAL to the target."""
import dataclasses
import os
from pathlib import Path

from hapg_agent.common import pgbackrest
from hapg_agent.common.recovery import Recovery
from hapg_agent.common.system import Failure, Json


@dataclasses.dataclass(frozen=True)
class Route:
    """The result of selection.py, and the recovery target. The kind is empty for the end of the archive."""
    repository: int
    backup: str
    timeline: int
    newest: str
    last_timeline: int
    kind: str
    target: str


def fetch(route: Route, data: Path, *options: str) -> None:
    pgbackrest.use_repository(route.repository)
    # The recovery inherits these. A job has no space for prefetched WAL.
    os.environ.update(
        PGBACKREST_PG1_PATH=str(data), PGBACKREST_ARCHIVE_ASYNC='n',
        PGBACKREST_LOG_LEVEL_CONSOLE='warn', PGBACKREST_LOCK_PATH='/tmp', PGBACKREST_SPOOL_PATH='/tmp',
    )
    pgbackrest.restore(route.backup, f'--target-timeline={route.timeline}', *options)


def replay(server: Recovery, route: Route, **settings: object) -> str:
    """Returns the time of the last transaction."""
    special: Json = {'': {}, 'immediate': {'recovery_target': 'immediate'}}
    target = special.get(route.kind, {f'recovery_target_{route.kind}': route.target})
    try:
        server.recover(recovery_target_timeline=route.timeline, recovery_target_action='promote', **settings | target)
    except Failure as failure:
        raise Failure(f'PostgreSQL did not recover: {failure}') from None
    time = server.endpoint.value('SELECT pg_last_xact_replay_timestamp()')
    # PostgreSQL fails if it does not reach a target, but takes a missing file for the end of the archive.
    if not route.kind and (ended := server.last_segment())[8:] < route.newest[8:]:
        raise Failure(
            f'recovery ended in WAL {ended}, but the archive continues to {route.newest}: a later segment is missing or corrupt. '
            f'The last recoverable transaction is at {time}. Specify an earlier --time'
        )
    return time
