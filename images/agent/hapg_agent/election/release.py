"""The conditions for releasing the leader lock before it expires, and the keys of that decision in etcd.

The decision affects only availability. After any loss of the lock, hapostgres_promotion.py protects the commits.
"""
import math
import time

from hapg_agent.common.system import TIME_SCALE, Json
from hapg_agent.election.record import RELEASED, VETO, VOTES, Record, parse
from hapg_agent.election.voters import Voters

# The entry of the dynamic configuration with the permitted silence in milliseconds. It is 0 if the manifest leaves it to the lease.
SILENCE = 'hapostgres_silence'
# A vote or a veto is written again after RENEWAL seconds, and expires after LIFETIME seconds.
RENEWAL, LIFETIME = 1, 3 * TIME_SCALE


def follows_leader(member: Json) -> bool:
    return member.get('state') == 'running' and not member.get('tags', {}).get('replicatefrom')


def may_lead(member: Json) -> bool:
    tags = member.get('tags', {})
    return not tags.get('nofailover') and tags.get('failover_priority', 1) > 0


class Release:
    """What one record says about an early release of its lock."""

    def __init__(self, record: Record) -> None:
        self.record, self.configuration, self.voters = record, record.configuration, Voters.parse(record.sync)
        self.timeout: float = self.configuration.get(SILENCE, 0) / 1000
        self.replicas = {name for name, member in record.members.items() if name != record.leader and follows_leader(member)}

    def obstacle(self) -> str:
        """Returns why the lease must decide, or an empty string."""
        record, configuration = self.record, self.configuration
        has_voters = configuration.get('synchronous_mode') and record.exists and self.voters.names
        reasons = {
            'the early release is turned off': not self.timeout,
            'the cluster is in maintenance mode': configuration.get('pause'),
            'the cluster is a standby': configuration.get('standby_cluster'),
            'a switchover or a failover has been requested': parse(record.values.get('failover', '')),
            'the lock was released early a short time ago': RELEASED in record.values,
            'no replica is known to have every commit': not (has_voters and record.leader and record.leader == record.sync.get('leader')),
            'a synchronous replica is not running': not self.voters.names <= self.replicas,
            'a synchronous replica is not allowed to lead': not all(may_lead(record.members.get(name, {})) for name in self.voters.names),
        }
        return next((reason for reason, applies in reasons.items() if applies), '')

    @property
    def has_spare_replica(self) -> bool:
        """Whether the replicas can confirm commits without the leader, after one of them has been promoted."""
        return len(self.replicas) > self.voters.copies

    @property
    def is_unanimous(self) -> bool:
        return not self.obstacle() and all(self.record.values.get(VOTES + name) == self.record.lock for name in self.replicas)

    def carry_out(self) -> bool:
        """Leaves the keys as the expiry of the leader's lease would. Returns False if the release is not agreed, or the record has changed.

        The marker outlasts the time in which an isolated leader demotes itself, and prevents a series of failovers on a bad network.
        """
        record = self.record
        if not self.is_unanimous or record.values.get(VETO) == record.lock:
            return False
        unchanged = ['leader', 'sync', 'config', 'failover', VETO, RELEASED, *(VOTES + name for name in self.replicas)]
        return record.release(unchanged, 2 * self.configuration['ttl'])


class Statement:
    """A vote or a veto. It names one lock, and expires if its member fails."""

    def __init__(self, key: str) -> None:
        self.key, self.written_at = key, -math.inf

    def make(self, record: Record) -> None:
        if time.monotonic() >= self.written_at + RENEWAL:
            self.written_at = time.monotonic()
            record.put_expiring(self.key, record.lock, LIFETIME)

    def withdraw(self, record: Record) -> None:
        record.delete(self.key)
        self.written_at = -math.inf
