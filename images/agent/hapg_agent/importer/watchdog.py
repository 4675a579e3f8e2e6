"""Shows a stalled import to the cluster's metrics. The alert ImportStalled looks for the name of this session."""
import time
from collections.abc import Callable
from typing import Any

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import describe
from hapg_agent.importer.settings import NAME, log
from hapg_agent.importer.sql import Server
from hapg_agent.importer.state import Phase

INTERVAL_SECONDS = 15
TOLERATED_LAG_SECONDS = 60

Status = dict[str, Any]


def is_stalled(before: Status, now: Status, cluster: Session) -> bool:
    if now['problem'] or now['failure']:
        return True
    if now['phase'] == Phase.COPYING:
        # The database does not grow while an index is sorted or a constraint is validated.
        return now['copiedBytes'] == before['copiedBytes'] and not cluster.run("""
            SELECT 1 FROM pg_stat_activity WHERE application_name = %s AND datname <> current_database() AND state = 'active'
                AND coalesce(wait_event_type, '') NOT IN ('Lock', 'Client') AND wait_event IS DISTINCT FROM 'SyncRep'""", NAME)
    return now['streams'] and (now['lagSeconds'] is None or now['lagSeconds'] >= max(TOLERATED_LAG_SECONDS, before['lagSeconds'] or 0))


def run(cluster: Server, read_status: Callable[[], Status]) -> None:
    before = read_status()
    while True:
        try:
            with cluster.connect() as session:
                while True:
                    now = read_status()
                    session.run('SET application_name = %s', f'{NAME}_stalled' if is_stalled(before, now, session) else NAME)
                    before = now
                    time.sleep(INTERVAL_SECONDS)
        except Error as error:
            log(f'the progress could not be reported to the cluster: {describe(error)}')
            time.sleep(INTERVAL_SECONDS)
