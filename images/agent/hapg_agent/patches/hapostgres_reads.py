"""Decides whether a replica has been without a leader for too long to serve reads.

Patroni computes the lag from the leader's last known position, so an isolated replica appears to have none.
"""
import math
import time
from typing import Any

# A replica that has just started does not know how old its data is.
_leader_seen = -math.inf


def note_leader() -> None:
    global _leader_seen
    _leader_seen = time.monotonic()


def note_lease_renewal(dcs: Any) -> None:
    """Patroni reads the lock from a cache, which outlives etcd's quorum. A lease can be renewed only with a quorum."""
    cluster = dcs.cluster
    if cluster and not cluster.is_unlocked():
        note_leader()


def is_stale(dcs: Any, config: Any, status: dict[str, Any]) -> bool:
    # In these modes, a leader keeps running without etcd and sends no failsafe requests.
    if (config.is_paused or config.is_standby_cluster) and status.get('replication_state') == 'streaming':
        return False
    return time.monotonic() - _leader_seen > dcs.ttl + 2 * dcs.loop_wait
