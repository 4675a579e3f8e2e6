"""The replicas that have the acknowledged commits. Patroni's key 'sync' stores them with the name of the leader."""
import dataclasses
from collections.abc import Iterable

from hapg_agent.common.system import Json


@dataclasses.dataclass(frozen=True)
class Voters:
    """Each acknowledged commit is on at least 'copies' of these members. Without voters, only the leader is known to have it."""
    names: frozenset[str] = frozenset()
    copies: int = 0

    @staticmethod
    def of(names: Iterable[str], copies: int) -> 'Voters':
        members = frozenset(names)
        return Voters(members, min(copies, len(members))) if members and copies > 0 else Voters()

    @staticmethod
    def parse(sync: Json) -> 'Voters':
        names = {name.strip() for name in (sync.get('sync_standby') or '').split(',')} - {''}
        return Voters.of(names, len(names) - int(sync.get('quorum') or 0))

    def as_key(self, leader: str) -> Json:
        return {'leader': leader, 'quorum': len(self.names) - self.copies, 'sync_standby': ','.join(sorted(self.names)) or None}

    def joined(self, other: 'Voters') -> 'Voters':
        """The result holds for every commit for which either argument holds."""
        return Voters.of(self.names | other.names, min(self.copies, other.copies))

    def without(self, name: str) -> 'Voters':
        return Voters.of(self.names - {name}, self.copies - 1) if name in self.names else self

    def are_represented_by(self, members: set[str]) -> bool:
        """Whether each commit is on at least one of the members."""
        return len(self.names - members) < self.copies
