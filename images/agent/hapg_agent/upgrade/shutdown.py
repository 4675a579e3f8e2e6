"""Stops the old version so that all members have the same shutdown checkpoint. Runs on the leader's host."""
import contextlib
import json
import time

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common.server import CHECKPOINT, STATE, SYSTEM_ID
from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import Failure, wait_until
from hapg_agent.pgbouncer.pause import paused
from hapg_agent.storage.directory import DATA
from hapg_agent.upgrade import checks, slots, sql
from hapg_agent.upgrade.server import old_server
from hapg_agent.upgrade.settings import WORK, Settings, log
from hapg_agent.upgrade.store import Phase, Store

# Seconds that clients may wait for the last WAL to be archived and replayed, and for a server to stop.
ARCHIVE = 3
REPLAY = 10
STOP = 60


def require_no_obstacles(settings: Settings) -> None:
    if obstacles := checks.obstacles(settings, sql.old_leader(settings)):
        raise Failure(' '.join(obstacles))


def pause_patroni(cluster: Cluster, settings: Settings) -> None:
    """Disables failovers, and writes dirty pages while clients are still served."""
    require_no_obstacles(settings)
    if checks.digest(checks.dependencies(sql.old_leader(settings))) != settings.collations:
        raise Failure('indexes that depend on a collation were created or dropped after the checks')
    store = Store(settings)
    store.advance((Phase.PREPARED, Phase.PAUSED), Phase.PAUSED, store.configure({'pause': True}))
    if not wait_until(lambda: all(cluster.patroni(member).get('/patroni').get('pause') for member in settings.members), STOP, 0.5):
        raise Failure(f'not all members entered maintenance mode within {STOP} s')
    for member in settings.members:
        with sql.remote(settings, settings.old_version, member).connect() as session:
            session.run('CHECKPOINT')


def leader_serves() -> bool:
    try:
        return 'ready' in (DATA / 'postmaster.pid').read_text().split()
    except FileNotFoundError:
        return False


def archive(leader: Session) -> None:
    """Recovery to a time requires a later commit in the archive, and a server that shuts down does not wait for the repositories."""
    leader.run("SET synchronous_commit = local; SELECT pg_current_xact_id()")
    segment = leader.value('SELECT pg_walfile_name(pg_switch_wal() - 1::numeric)')
    if not wait_until((DATA / f'pg_wal/archive_status/{segment}.done').exists, ARCHIVE):
        log(f'WAL segment {segment} was not archived within {ARCHIVE} s, so backups may lack the last writes before the upgrade')


def request_stop(session: Session) -> None:
    # Patroni has no command that stops PostgreSQL. The server ends this session, possibly before it responds.
    with contextlib.suppress(Error):
        session.run("COPY (SELECT WHERE false) TO PROGRAM 'pg_ctl --pgdata=. --mode=fast --no-wait stop'")


def stop_replicas(settings: Settings, replicas: dict[str, Session], checkpoint: str) -> None:
    def lagging() -> set[str]:
        return {name for name, session in replicas.items() if not session.value('SELECT pg_last_wal_replay_lsn() > %s', checkpoint)}

    wait_until(lambda: not lagging(), REPLAY)
    if behind := lagging():
        raise Failure(f"{checks.listed(behind)} did not replay the leader's last checkpoint within {REPLAY} s")
    for session in replicas.values():
        request_stop(session)
    if not wait_until(lambda: all(network.refuses(f'{member}.{settings.domain}', settings.port) for member in replicas), STOP, 0.05):
        raise Failure(f'the replicas did not stop within {STOP} s')


def stop(cluster: Cluster, settings: Settings) -> None:
    store = Store(settings)
    if store.phase() == Phase.STOPPED:
        return
    revision = store.configuration_revision()
    if not json.loads(store.patroni('config')).get('pause'):
        raise Failure('maintenance mode was disabled')
    old = old_server(settings, WORK)
    with contextlib.ExitStack() as stack:
        leader = stack.enter_context(sql.old_leader(settings).connect())
        replicas = {m: stack.enter_context(sql.remote(settings, settings.old_version, m).connect()) for m in settings.members[1:]}
        leader.run('CHECKPOINT')
        since = time.time()
        if settings.poolers:
            if not network.addresses(cluster.poolers.tasks):
                raise Failure(f'the poolers could not be paused, because {cluster.poolers.tasks} could not be resolved')
            # Once the leader has stopped, the poolers resume by themselves when they find a leader again.
            stack.enter_context(paused(cluster, not settings.pools_sessions, log, resumes=leader_serves))
        # Clients could change the schema until now.
        require_no_obstacles(settings)
        archive(leader)
        logical = slots.read(leader) if settings.old_version < 17 else {}
        request_stop(leader)
        if not wait_until(lambda: not (DATA / 'postmaster.pid').exists(), STOP) or (control := old.control())[STATE] != 'shut down':
            raise Failure(f'{settings.leader} did not shut down cleanly within {STOP} s')
        stop_replicas(settings, replicas, control[CHECKPOINT])
    facts = {'checkpoint': control[CHECKPOINT], 'system_id': control[SYSTEM_ID], 'paused': since, 'revision': revision, **logical}
    store.advance((Phase.PAUSED,), Phase.STOPPED, **facts)
