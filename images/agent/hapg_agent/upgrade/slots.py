"""Carries logical slots over from the versions before 17, whose slots pg_upgrade does not preserve."""
from typing import Any

from hapg_agent.common.session import Session
from hapg_agent.common.system import wait_until
from hapg_agent.postgres.slots import CONFIRMATION, SLOW_CONSUMERS
from hapg_agent.upgrade.server import Server
from hapg_agent.upgrade.settings import log

# These versions do not save the confirmed position at a shutdown.
SLOTS = '''
SELECT database, slot_name, plugin, two_phase, confirmed_flush_lsn::text FROM pg_replication_slots
WHERE slot_type = 'logical' AND NOT temporary AND wal_status <> 'lost' AND confirmed_flush_lsn IS NOT NULL
'''
COPY = "SELECT pg_copy_logical_replication_slot(%s, 'hapostgres_upgrade', true, 'test_decoding')"
ADVANCE = '''
SELECT pg_replication_slot_advance(slot_name, greatest(%s, confirmed_flush_lsn)) FROM pg_replication_slots
WHERE slot_name = 'hapostgres_upgrade'
'''
PENDING = "SELECT count(*) FROM pg_logical_slot_peek_binary_changes('hapostgres_upgrade', NULL, 1, 'skip-empty-xacts', 'on')"


def read(leader: Session) -> dict[str, Any]:
    """Returns entries for the upgrade's state. The connected consumers first get time to confirm the current position."""
    position = leader.value("SELECT pg_current_wal_flush_lsn() - '0/0'")
    wait_until(lambda: not leader.run(SLOW_CONSUMERS.format(columns='pid', position=position)), CONFIRMATION, 0.1)
    rows = leader.run(SLOTS)
    return {'slots': [row[:4] for row in rows], 'confirmed': {row[1]: row[4] for row in rows}}


def consumed(old: Server, state: dict[str, Any]) -> list[list[Any]]:
    """Returns the slots that have no unconfirmed changes. A new slot in place of any other would hide a gap from its consumer."""
    if not state['slots']:
        return []
    result = []
    with old.running('-b', f"-cmax_replication_slots={len(list((old.data / 'pg_replslot').iterdir())) + 1}"):
        for database, name, plugin, two_phase in state['slots']:
            with old.endpoint.connect(database) as session:
                session.run(COPY, name)
                session.run(ADVANCE, state.get('confirmed', {}).get(name))
                if session.value(PENDING):
                    log(f'the logical slot {name} is lost, because its consumer has not confirmed all changes')
                else:
                    result.append([database, name, plugin, two_phase])
                session.run("SELECT pg_drop_replication_slot('hapostgres_upgrade')")
    return result


def create(new: Server, slots: list[list[Any]]) -> None:
    if not slots:
        return
    with new.running():
        for database, name, plugin, two_phase in slots:
            with new.endpoint.connect(database) as session:
                session.run('SELECT pg_create_logical_replication_slot(%s, %s, false, %s)', name, plugin, two_phase)
