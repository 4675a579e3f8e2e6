"""Ends the sessions that would keep access or settings that a deployment has changed. PostgreSQL reads both only at the login."""
import dataclasses

from hapg_agent.cluster import NO_LIBRARIES, Cluster
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import TIME_SCALE, Failure, read_each, wait_until

# Seconds to wait for a replica's replay, and for running transactions.
WAIT = 30 * TIME_SCALE
REPLAYED = "SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= :'position'"
END = """
SELECT usename, CASE WHEN is_revoked OR state = 'idle' THEN pg_terminate_backend(pid) END
FROM pg_stat_activity, LATERAL (
  SELECT usename = ANY (:'revoked_roles'::text[])
    OR datname = ANY (:'restricted_databases'::text[]) AND NOT has_database_privilege(usesysid, datid, 'CONNECT') AS is_revoked
) access
WHERE backend_type IN ('client backend', 'walsender') AND usename <> current_user AND (is_revoked
  OR backend_type = 'client backend' AND backend_start < :'applied'
    AND (usename = ANY (:'changed_roles'::text[]) OR datname = ANY (:'changed_databases'::text[])))
"""


@dataclasses.dataclass(frozen=True)
class Outdated:
    # All sessions of these roles end immediately, as do the sessions in these databases whose role may no longer connect.
    revoked_roles: list[str]
    restricted_databases: list[str]
    # These sessions end when they are not in a transaction.
    changed_roles: list[str]
    changed_databases: list[str]


def end(cluster: Cluster, leader: Endpoint, outdated: Outdated) -> list[str]:
    """Call this after the change has been committed. Returns warnings."""
    names = dataclasses.asdict(outdated)
    if not any(names.values()):
        return []
    position = leader.value('SELECT pg_current_wal_flush_lsn()')

    def end_on(member: str) -> None:
        server = cluster.as_superuser(member).with_options(NO_LIBRARIES)
        # A session without access may be what blocks the replay.
        server.psql(END, applied='-infinity', **names)
        if not wait_until(lambda: server.value(REPLAYED, position=position) == 't', WAIT, 0.1):
            raise Failure(f'it has not replayed the change within {WAIT} s')
        applied = server.value("SELECT now() AT TIME ZONE 'UTC' || '+00'")
        if not wait_until(lambda: not server.column(END, applied=applied, **names), WAIT, 0.05):
            if roles := sorted(set(server.column(END, applied=applied, **names))):
                raise Failure(f"transactions of {', '.join(roles)} were still running after {WAIT} s")

    errors = read_each(end_on, cluster.members)['errors']
    return [f'sessions on {member} may keep their previous access or settings until they end: {error}' for member, error in errors.items()]
