"""WAL positions and replication clients."""
from hapg_agent.cluster import Cluster, login
from hapg_agent.common import wal
from hapg_agent.common.system import Json, read_each

STATE = "SELECT pg_is_in_recovery(), to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS')"
# The segment is closed, so that the point is archived immediately.
RESTORE_POINT = '''
SELECT pg_create_restore_point(:'name'), to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.MS');
SELECT pg_switch_wal();
'''


def positions(cluster: Cluster, servers: dict[str, int]) -> Json:
    """The servers are ports by host."""
    def read(host: str) -> Json:
        standby, last = cluster.as_monitor(host, servers[host]).rows(STATE, timeout=15)[0]
        # Only the replication protocol returns the timeline of a standby, and the history of a timeline.
        sender = login(host, servers[host], cluster.replication_user, 'replication_password')
        system, timeline, end, _ = sender.rows('IDENTIFY_SYSTEM', 'replication=true', timeout=15)[0]
        history = sender.rows(f'TIMELINE_HISTORY {timeline}', 'replication=true', timeout=15)[0][1] if timeline != '1' else ''
        return {
            'is_standby': standby == 't', 'system': system, 'timeline': int(timeline), 'past': wal.ends(history),
            'bytes': wal.position(end), 'last_transaction': last,
        }

    return read_each(read, servers)


def create_restore_point(cluster: Cluster, name: str) -> Json:
    return dict(zip(('position', 'time'), cluster.leader().rows(RESTORE_POINT, name=name)[0]))


def followers(cluster: Cluster) -> list[str]:
    return cluster.leader().column('SELECT application_name FROM pg_stat_replication ORDER BY 1')
