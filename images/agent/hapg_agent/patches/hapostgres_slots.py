"""Creates each declared logical slot only once, and sets the failover flag of the logical slots.

The dynamic configuration lists the slots that have existed. It survives restores and upgrades, and each member saves a copy of it.
"""
import concurrent.futures
import json
import logging
import random
import time
from typing import Any

from patroni import global_config, thread_pool  # type: ignore[import]

# The agent's postgres/slots.py reads this entry.
CREATED = 'hapostgres_created_slots'
# A subscriber uses a slot with the prefix pg_ only while it copies a table.
SLOTS = '''
SELECT slot_name, database, plugin, wal_status <> 'lost' AND to_jsonb(s) -> 'failover' = 'false' FROM pg_replication_slots s
WHERE slot_type = 'logical' AND confirmed_flush_lsn IS NOT NULL AND NOT temporary AND slot_name !~ '^pg_[0-9]+_sync_'
'''
DISCONNECT = 'SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = %s AND active_pid <> %s'
# In seconds. Patroni's loop waits for this time before it disconnects a consumer, and again before it gives up.
ALTER_WAIT = 0.5

logger = logging.getLogger(__name__)


def declared_slots() -> dict[str, dict[str, str]]:
    return {name: slot for name, slot in (global_config.get('slots') or {}).items() if slot and slot.get('type') == 'logical'}


def created_slots() -> dict[str, dict[str, str]]:
    """A slot whose declaration has changed counts as a new slot."""
    created = global_config.get(CREATED) or {}
    return {name: slot for name, slot in declared_slots().items() if created.get(name) == slot}


def maintain(ha: Any, dcs_failed: bool) -> None:
    """Runs in each loop after Patroni has created the slots. The next loop repeats a step that has failed."""
    if not ha.has_lock(False) or not (declared_slots() or global_config.get(CREATED) or global_config.is_synchronous_mode):
        return
    try:
        # A standby cluster has no logical slots. After its promotion, a new slot would hide a gap from the primary cluster's consumer.
        existing = declared_slots() if global_config.is_standby_cluster else adopt(ha.state_handler)
        if not dcs_failed:
            record(ha, created_slots() | existing)
    except Exception:
        logger.exception('Could not maintain the logical slots')


def adopt(postgresql: Any) -> dict[str, dict[str, str]]:
    """Returns the declared slots that exist. With synchronous replication, the other slots need the failover flag too."""
    declared, existing, unflagged = declared_slots(), {}, []
    for name, database, plugin, lacks_flag in postgresql.query(SLOTS, retry=False):
        if name in declared and (declared[name]['database'], declared[name]['plugin']) == (database, plugin):
            existing[name] = declared[name]
        if lacks_flag and (name in existing or global_config.is_synchronous_mode):
            unflagged.append((name, database))
    # The loop must renew the lock in time. The random order keeps a slot that always fails from blocking the others.
    random.shuffle(unflagged)
    end = time.monotonic() + 2 * ALTER_WAIT
    while unflagged and postgresql.is_primary() and time.monotonic() < end:
        name, database = unflagged.pop()
        try:
            enable_failover(postgresql, name, database)
        except Exception as error:
            logger.error("Could not set the failover flag of the slot '%s': %r", name, error)
    return existing


def enable_failover(postgresql: Any, name: str, database: str) -> None:
    """The command waits while the slot is in use. A consumer that is disconnected continues at its confirmed position."""
    with postgresql.slots_handler.get_local_connection_cursor(dbname=database, replication='database') as cursor:
        pid = cursor.connection.get_backend_pid()
        altered = thread_pool.get_executor().submit(cursor.execute, f'ALTER_REPLICATION_SLOT "{name}" (FAILOVER true)')
        try:
            if concurrent.futures.wait([altered], ALTER_WAIT).not_done:
                postgresql.query(DISCONNECT, name, pid, retry=False)
            altered.result(ALTER_WAIT)
        finally:
            if not altered.done():
                cursor.connection.cancel()
                concurrent.futures.wait([altered], ALTER_WAIT)
    logger.info("Set the failover flag of the slot '%s'", name)


def record(ha: Any, created: dict[str, dict[str, str]]) -> None:
    config = ha.cluster.config
    if config and config.data and created != config.data.get(CREATED, {}):
        ha.dcs.set_config_value(json.dumps(config.data | {CREATED: created}, separators=(',', ':')), config.version)
