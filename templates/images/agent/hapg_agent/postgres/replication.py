"""WAL positions, replication clients and slots."""
import re
import time

from hapg_agent.cluster import Cluster, login
from hapg_agent.common import sql
from hapg_agent.common.system import Failure, Json, read_each, retry

STATE = "SELECT pg_is_in_recovery(), to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS')"
# The segment is closed, so that the point is archived immediately.
RESTORE_POINT = '''
SELECT pg_create_restore_point(:'name'), to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.MS');
SELECT pg_switch_wal();
'''
MISSING_SLOTS = '''
SELECT 'missing ' || name FROM unnest(:'names'::text[]) WITH ORDINALITY slot (name, number)
WHERE (:'databases'::text[])[number] IN (SELECT datname FROM pg_database) AND name NOT IN (SELECT slot_name FROM pg_replication_slots)
'''
DROP_SLOTS = '''
SELECT slot_name || CASE WHEN active THEN ' is in use' ELSE ' was recreated' END,
  CASE WHEN NOT active THEN pg_drop_replication_slot(slot_name) END
FROM pg_replication_slots WHERE slot_name = ANY (:'names'::text[])
'''


def past_timelines(history: str) -> dict[str, int]:
    """Returns where each timeline of a history file ends."""
    return {timeline: sql.position(end) for timeline, end in re.findall(r'(?m)^(\d+)\t([0-9A-F]+/[0-9A-F]+)', history)}


def positions(cluster: Cluster, servers: dict[str, int]) -> Json:
    """The servers are ports by host."""
    def read(host: str) -> Json:
        standby, last = cluster.as_monitor(host, servers[host]).rows(STATE, timeout=15)[0]
        # Only the replication protocol returns the timeline of a standby, and the history of a timeline.
        sender = login(host, servers[host], cluster.replication_user, 'replication_password')
        system, timeline, end, _ = sender.rows('IDENTIFY_SYSTEM', 'replication=true', timeout=15)[0]
        history = sender.rows(f'TIMELINE_HISTORY {timeline}', 'replication=true', timeout=15)[0][1] if timeline != '1' else ''
        return {
            'is_standby': standby == 't', 'system': system, 'timeline': int(timeline), 'past': past_timelines(history),
            'bytes': sql.position(end), 'last_transaction': last,
        }

    return read_each(read, servers)


def create_restore_point(cluster: Cluster, name: str) -> Json:
    return dict(zip(('position', 'time'), cluster.leader().rows(RESTORE_POINT, name=name)[0]))


def followers(cluster: Cluster) -> list[str]:
    return cluster.leader().column('SELECT application_name FROM pg_stat_replication ORDER BY 1')


def require_no_rows(cluster: Cluster, members: list[str], query: str, **variables: list[str]) -> None:
    found = read_each(lambda member: ', '.join(cluster.as_superuser(member).column(query, **variables)), members)
    if problems := [f'{member}: {text}' for member, text in (found['values'] | found['errors']).items() if text]:
        raise Failure('; '.join(problems))


def await_slots(cluster: Cluster, members: list[str], slots: dict[str, str], timeout: float) -> None:
    """The slots come with their databases. A slot is not expected if its database does not exist."""
    retry(lambda: require_no_rows(cluster, members, MISSING_SLOTS, names=list(slots), databases=list(slots.values())), timeout)


def drop_slots(cluster: Cluster, slots: list[str], settle: float, timeout: float) -> None:
    """A member recreates the slots until it has read the new configuration, so they must stay absent for the settling time."""
    def attempt() -> None:
        require_no_rows(cluster, cluster.members, DROP_SLOTS, names=slots)
        time.sleep(settle)
        require_no_rows(cluster, cluster.members, DROP_SLOTS, names=slots)

    retry(attempt, timeout - settle)
