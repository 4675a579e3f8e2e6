"""Restores a backup next to a member's data, recovers it, and swaps the two. After a failure, the member's data is unchanged."""
import re

from hapg_agent.cluster import Cluster
from hapg_agent.common import disk, wal
from hapg_agent.common.recovery import Recovery
from hapg_agent.common.system import Failure, Json
from hapg_agent.declared import Change
from hapg_agent.restore import access
from hapg_agent.restore.route import Route, fetch, replay
from hapg_agent.storage import directory, installation
from hapg_agent.storage.directory import DATA, HOME

NEW = HOME / 'data.restoring'
# Contains "ID recovered|TIME|TIMELINE" once NEW is complete. Earlier releases wrote the same format.
RECOVERED = HOME / '.hapostgres.recovered'
# The member archives the new WAL later.
RETAIN_WAL: Json = {'archive_mode': 'on', 'archive_command': 'exit 255'}


def restore(cluster: Cluster, id: str, route: Route, changes: list[Change], passwords: dict[str, str], earlier_version: int | None) -> Json:
    """The passwords are secret names by role. A repeated request does not repeat a completed recovery."""
    directory.hold()
    findings: Json = {'rejected_settings': None, 'removed_access': []}
    with installation.lent(earlier_version):
        if not recovered(id):
            if (DATA / 'postmaster.pid').exists():
                raise Failure(f'PostgreSQL is running on {DATA} or did not shut down cleanly: postmaster.pid exists')
            findings = prepare(cluster, id, route, changes, passwords)
    if NEW.exists():
        if DATA.exists():
            disk.rename(DATA, HOME / f'data.before-{id}')
        disk.rename(NEW, DATA)
    time, timeline = recovered(id)
    return {'last_transaction': time or None, 'timeline': int(timeline)} | findings


def undo(id: str) -> None:
    """Reverts a restore from any point. It can be interrupted and repeated."""
    directory.hold()
    if recovered(id):
        if not NEW.exists():
            disk.rename(DATA, NEW)
        if (previous := HOME / f'data.before-{id}').exists():
            disk.rename(previous, DATA)
        RECOVERED.unlink()
    access.RECORD.unlink(missing_ok=True)
    clean(id)


def recovered(id: str) -> tuple[str, ...]:
    found = re.match(rf'{re.escape(id)} recovered\|(.*)\|(\d+)', disk.read(RECOVERED))
    return found.groups() if found else ()


def clean(id: str) -> None:
    directory.delete(NEW)
    directory.return_tablespaces(id)


def prepare(cluster: Cluster, id: str, route: Route, changes: list[Change], passwords: dict[str, str]) -> Json:
    clean(id)
    server = None
    try:
        NEW.mkdir(0o700)
        directory.retain_tablespaces(id)
        fetch(route, NEW)
        server = Recovery(NEW, cluster.superuser)
        time, timeline = recover(server, route)
        removed = access.apply(cluster, server.endpoint, id, changes, passwords)
        server.stop()
        for history in NEW.glob('pg_wal/*.history'):
            if not history.stat().st_size:
                history.unlink()
        rejected = try_altered_settings(server)
    except Exception:
        if server:
            server.stop(immediately=True)
        clean(id)
        raise
    disk.write(RECOVERED, f'{id} recovered|{time}|{timeline}\n')
    access.RECORD.unlink(missing_ok=True)
    return {'rejected_settings': rejected, 'removed_access': removed}


def recover(server: Recovery, route: Route) -> list[str]:
    """Returns the time of the last transaction, and the new timeline."""
    # PostgreSQL starts the first timeline that has no history file. An archive would reject WAL with a name that it already has.
    for timeline in range(2, route.last_timeline + 1):
        (NEW / 'pg_wal' / wal.history_name(timeline)).touch()
    time = replay(server, route, **RETAIN_WAL)
    # The timeline's first commit records when it started.
    return [time, server.endpoint.value('SELECT timeline_id, pg_current_xact_id() FROM pg_control_checkpoint()')]


def try_altered_settings(server: Recovery) -> str | None:
    """ALTER SYSTEM may require a library that the image lacks, or more memory than the host has. Returns the error, if any."""
    server.restore_altered_settings()
    try:
        server.recover(max_worker_processes=0, **RETAIN_WAL)
    except Failure as failure:
        server.auto_conf.rename(f'{server.auto_conf}.restored')
        server.auto_conf.touch()
        return str(failure)
    server.stop()
    return None
