"""The leader's part of synchronous replication: selects the replicas for which commits wait, and records them as voters.

Every change has the same steps, in both synchronous modes. tests/model/failover.pml verifies them.

1. Record voters that hold for both the current and the wanted replicas.
2. Make commits wait for the wanted replicas.
3. When that is in effect, note the end of the WAL. No earlier commit is beyond it.
4. When enough of the wanted replicas have flushed that position, record only them.
"""
import dataclasses
import json
import logging
import time
from typing import Any

from hapg_agent.common.metrics import series
from hapg_agent.election.voters import Voters
from hapg_agent.patches import hapostgres_voters
from patroni import global_config  # type: ignore[import]
from patroni.dcs import slot_name_from_member_name  # type: ignore[import]
from patroni.psycopg import quote_ident  # type: ignore[import]

NAMES = 'synchronous_standby_names'
SLOTS = 'synchronized_standby_slots'
# No member has this name. Patroni's '*' would also match a logical consumer or a standby cluster.
NOBODY = 'hapostgres_no_replica'
# The entry of the dynamic configuration with which an operator accepts unreplicated commits.
UNREPLICATED = 'hapostgres_unreplicated'
# How long one loop waits for steps 3 and 4, in seconds.
PATIENCE = 0.5

IN_EFFECT = f"""
SELECT current_setting('{NAMES}') = %s AND current_setting('hapostgres_commit.waits')::bool
  AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_priority > 0 AND application_name <> ALL (%s))"""


@dataclasses.dataclass
class Progress:
    # The revision of the key 'sync' and the wanted replicas for which the position of step 3 was noted.
    change: tuple[str, Voters] | None = None
    position: int | None = None
    promoted_at: float = float('-inf')
    has_replica: bool = True


_progress = Progress()


def keep_parameters(current: Any, parameters: Any) -> None:
    """Runs when Patroni reads its configuration. Until the leader has selected replicas, commits wait."""
    parameters[NAMES] = current.get(NAMES, NOBODY)
    if SLOTS in current:
        parameters[SLOTS] = current[SLOTS]


def expected(ha: Any) -> set[str]:
    """Returns the members that may soon stream. Commits then continue without waiting for Patroni's next loop."""
    others = (member for member in ha.cluster.members if member.name != ha.state_handler.name)
    return {member.name for member in others if not (member.nosync or member.nofailover or member.replicatefrom)}


def requires_replica() -> bool:
    return global_config.is_synchronous_mode_strict and not global_config.get(UNREPLICATED)


def without_streaming(ha: Any, recorded: Voters) -> Voters:
    """Outside strict mode, the replicas have one loop to connect to a new leader."""
    connecting = time.monotonic() < _progress.promoted_at + ha.dcs.loop_wait and recorded.names & expected(ha)
    if not (requires_replica() or connecting):
        return Voters()
    return Voters.of(recorded.names | expected(ha) or {NOBODY}, recorded.copies or 1)


def standby_names(wanted: Voters) -> str:
    names = ','.join(quote_ident(name) for name in sorted(wanted.names))
    is_any = global_config.is_quorum_commit_mode or wanted.copies < len(wanted.names)
    return f"{'ANY ' if is_any else ''}{wanted.copies} ({names})" if names else ''


def flushed(postgresql: Any) -> dict[str, int]:
    return {replica['application_name']: replica['flush_lsn'] or 0 for replica in postgresql.pg_stat_replication()}


def standby_slots(ha: Any, wanted: Voters, current: str) -> str:
    """A logical consumer waits for all listed slots. A replica stays listed while it reaches the position of the leader's previous loop."""
    positions, previous = flushed(ha.state_handler), ha.cluster.status.last_lsn
    slots = {slot_name_from_member_name(name): min(positions.get(name, -1), previous) for name in sorted(wanted.names)}
    ranked = sorted(slots, key=lambda slot: (slots[slot], slot in current.split(',')), reverse=True)
    return ','.join(sorted(ranked[:wanted.copies]))


def configure(ha: Any, wanted: Voters) -> None:
    postgresql = ha.state_handler
    names, slots = postgresql.query(f"SELECT current_setting('{NAMES}'), current_setting('{SLOTS}', true)")[0]
    settings = {NAMES: standby_names(wanted)}
    if postgresql.major_version >= 170000:
        settings[SLOTS] = standby_slots(ha, wanted, slots)
    written, effective = postgresql.config._server_parameters, {NAMES: names, SLOTS: slots}
    if any({written.get(name), effective[name]} != {value} for name, value in settings.items()):
        written.update(settings)
        logging.info('Setting %s', ', '.join(f"{name} = '{value}'" for name, value in settings.items()))
        postgresql.config.write_postgresql_conf()
        postgresql.query('SELECT pg_reload_conf()')


def prepare_promotion(ha: Any, recorded: Voters) -> None:
    _progress.promoted_at = time.monotonic()
    configure(ha, without_streaming(ha, recorded))


def has_caught_up(postgresql: Any, wanted: Voters) -> bool:
    """Steps 3 and 4. The checkpointer and the WAL senders apply a reload at different times."""
    if _progress.position is None:
        postgresql.query("LOAD '$libdir/plugins/hapostgres_commit'")
        if not postgresql.query(IN_EFFECT, standby_names(wanted), sorted(wanted.names))[0][0]:
            return False
    postgresql.reset_cluster_info_state(None)
    _progress.position = position = _progress.position or postgresql.last_operation()
    return sum(flushed(postgresql).get(name, 0) >= position for name in wanted.names) >= wanted.copies


def end_exception(ha: Any) -> None:
    config = ha.cluster.config
    if ha.dcs.set_config_value(json.dumps({key: value for key, value in config.data.items() if key != UNREPLICATED}), config.version):
        logging.info('A replica is streaming, so unreplicated commits are no longer accepted')


def record(ha: Any, sync: Any, voters: Voters) -> Any:
    logging.info('Recording that each commit is on %d of the voters (%s)', voters.copies, ', '.join(sorted(voters.names)))
    return hapostgres_voters.write(ha, sync, voters)


def maintain(ha: Any) -> None:
    """Runs in each loop of the member that holds the lock."""
    postgresql, sync = ha.state_handler, ha.cluster.sync
    if not postgresql.is_primary():
        return
    if hapostgres_voters.is_superseded(ha):
        logging.warning('%s has been promoted since this member was, and may have later commits', sync.leader)
        ha.demote('immediate')
        return
    is_own = sync.leader == postgresql.name and not hapostgres_voters.is_outdated(sync)
    recorded = hapostgres_voters.recorded(sync) if is_own else Voters()
    streaming = postgresql.sync_handler.current_state(ha.cluster).active
    _progress.has_replica = bool(streaming)
    if streaming and global_config.get(UNREPLICATED):
        end_exception(ha)
    wanted = Voters.of(streaming, global_config.synchronous_node_count) if streaming else without_streaming(ha, recorded)

    joined = recorded.joined(wanted)
    if (joined != recorded or not is_own) and not (sync := record(ha, sync, joined)):
        return
    if _progress.change != (sync.version, wanted):
        _progress.change, _progress.position = (sync.version, wanted), None
    configure(ha, wanted)
    end = time.monotonic() + PATIENCE
    while streaming and joined != wanted and time.monotonic() < end:
        if has_caught_up(postgresql, wanted):
            record(ha, sync, wanted)
            return
        time.sleep(0.05)


def metrics(ha: Any) -> list[str]:
    is_alone = ha.is_leader() and ha.is_synchronous_mode() and global_config.is_synchronous_mode_strict and not _progress.has_replica
    waiting, accepted = ({'': int(is_alone and requires_replica() == value)} for value in (True, False))
    return [
        *series('hapostgres_commits_waiting', 'Whether commits wait because no replica streams.', waiting),
        *series('hapostgres_commits_unreplicated', 'Whether an operator has accepted unreplicated commits.', accepted),
    ]
