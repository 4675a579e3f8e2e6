"""The declared replication slots, and the consumers of logical slots."""
import time

from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Failure, read_each, retry

# Patroni saves the dynamic configuration in the data directory. hapostgres_slots.py adds the slots that have existed.
# PostgreSQL 15 tolerates a missing file only if the call has a length.
DECLARED = '''
SELECT key AS name, wal_status, coalesce(config -> 'hapostgres_created_slots' -> key = value, false) AS created
FROM (SELECT pg_read_file('patroni.dynamic.json', 0, 1 << 24, true)::jsonb) saved (config) CROSS JOIN jsonb_each(config -> 'slots')
  LEFT JOIN pg_replication_slots ON slot_name = key AND database = value ->> 'database'
WHERE value ->> 'type' = 'logical' AND NOT pg_is_in_recovery()
'''
# Both return no rows on a replica.
LOST = f"SELECT name FROM ({DECLARED}) d WHERE coalesce(wal_status = 'lost', created)"
USABLE = f"SELECT name FROM ({DECLARED}) d WHERE wal_status <> 'lost'"
MISSING = '''
SELECT 'missing ' || name FROM unnest(:'names'::text[]) WITH ORDINALITY slot (name, number)
WHERE (:'databases'::text[])[number] IN (SELECT datname FROM pg_database) AND name NOT IN (SELECT slot_name FROM pg_replication_slots)
'''
NOT_COPIED = '''
SELECT 'no copy of the slot ' || name FROM unnest(:'names'::text[]) name
WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots WHERE wal_status <> 'lost')
'''
DROP = '''
SELECT slot_name || CASE WHEN active THEN ' is in use' ELSE ' was recreated' END,
  CASE WHEN NOT active THEN pg_drop_replication_slot(slot_name) END
FROM pg_replication_slots WHERE slot_name = ANY (:'names'::text[])
'''
# A shutdown waits until each client of a logical slot has confirmed all WAL.
SLOW_CONSUMERS = '''
SELECT {columns} FROM pg_stat_replication JOIN pg_replication_slots ON active_pid = pid
WHERE slot_type = 'logical' AND coalesce(flush_lsn, write_lsn, confirmed_flush_lsn) - '0/0' < {position}
'''
# In seconds. A consumer that keeps up confirms its position every 10 seconds by default.
CONFIRMATION = 12


def require_no_rows(cluster: Cluster, members: list[str], query: str, **variables: list[str]) -> None:
    found = read_each(lambda member: ', '.join(cluster.as_superuser(member).column(query, **variables)), members)
    if problems := [f'{member}: {text}' for member, text in (found['values'] | found['errors']).items() if text]:
        raise Failure('; '.join(problems))


def await_slots(cluster: Cluster, members: list[str], slots: dict[str, str], timeout: float) -> list[str]:
    """The slots come with their databases. A slot is not expected if its database does not exist. Returns the lost slots."""
    def attempt() -> list[str]:
        found = read_each(lambda member: cluster.as_superuser(member).column(LOST), members)
        lost = [name for names in found['values'].values() for name in names]
        expected = {name: database for name, database in slots.items() if name not in lost}
        require_no_rows(cluster, members, MISSING, names=list(expected), databases=list(expected.values()))
        return lost

    return retry(attempt, timeout)


def await_copies(cluster: Cluster, leader: str, candidate: str, timeout: float) -> None:
    """A member that is promoted without its copy of a logical slot loses the slot."""
    def attempt() -> None:
        if names := cluster.as_superuser(leader).column(USABLE):
            require_no_rows(cluster, [candidate], NOT_COPIED, names=names)

    try:
        retry(attempt, timeout)
    except Failure as failure:
        raise Failure(f'the switchover could lose a logical slot: {failure}', 'behind') from None


def drop_slots(cluster: Cluster, slots: list[str], settle: float, timeout: float) -> None:
    """A member recreates the slots until it has read the new configuration, so they must stay absent for the settling time."""
    def attempt() -> None:
        require_no_rows(cluster, cluster.members, DROP, names=slots)
        time.sleep(settle)
        require_no_rows(cluster, cluster.members, DROP, names=slots)

    retry(attempt, timeout - settle)
