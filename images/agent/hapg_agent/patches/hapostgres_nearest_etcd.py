"""Keeps a replica's Patroni off the etcd member on the leader's host, which it would otherwise wait for when that host is lost."""
import math
import time
from typing import Any
from urllib.parse import urlparse

# The entry of the dynamic configuration that names the etcd member on each member's host.
NEIGHBORS = 'hapostgres_etcd'
# Seconds between two attempts. If the preferred etcd member is down, each attempt delays one loop.
RETRY = 30

# The ranks of the etcd members on this host and on the leader's host. All others have the rank 0.
_ranks: dict[str | None, int] = {}
_leader: str | None = None
_moved_at = -math.inf


def rank(url: str) -> int:
    """A lower rank is tried first."""
    return _ranks.get((urlparse(url).hostname or '').partition('.')[0], 0)


def select(ha: Any) -> None:
    """Runs at the end of each loop. It waits until the leader is established, because a move restarts Patroni's watch."""
    global _ranks, _leader, _moved_at
    cluster, name = ha.cluster, ha.state_handler.name
    previous, _leader = _leader, cluster and cluster.leader and cluster.leader.name
    if not _leader or _leader != previous or not cluster.leader.checkpoint_after_promote or not cluster.config:
        return
    neighbors = cluster.config.data.get(NEIGHBORS) or {}
    _ranks = {neighbors.get(_leader): 1, neighbors.get(name): -1}
    client = ha.dcs._client
    best = min(client.machines_cache, key=rank)
    if _leader != name and rank(best) < rank(client.base_uri) and time.monotonic() > _moved_at + RETRY:
        _moved_at = time.monotonic()
        client.set_base_uri(best)
