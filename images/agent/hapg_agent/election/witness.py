"""A counter that each member writes to etcd and then to its data directory. If either is restored, the two copies disagree."""
import dataclasses
import json
import os
from pathlib import Path

from hapg_agent.common import disk
from hapg_agent.common.system import Json

# Backups, new replicas and pg_rewind omit the contents of this directory, so the file belongs to one copy of the data.
FILE = 'pg_stat_tmp/hapostgres.witness'
SIZE = 4096


@dataclasses.dataclass
class Witness:
    count: int = 0
    member: str = ''
    # The counts of all members, as last read from a confirmed record.
    seen: dict[str, int] = dataclasses.field(default_factory=dict)
    # The member's timeline and those counts at the time when etcd last lost its record.
    before: Json = dataclasses.field(default_factory=lambda: {'timeline': 0, 'counts': {}})
    # Whether the data must be compared with the leader's before it follows the leader.
    unverified: bool = False
    # Why the data failed that comparison.
    diverged: str = ''

    @staticmethod
    def load(data: Path) -> 'Witness':
        try:
            return Witness(**json.loads(disk.read(data / FILE) or '{}'))
        except ValueError:
            return Witness(unverified=True)

    def save(self, data: Path) -> None:
        """Overwrites the file in place, which also works on a full disk."""
        descriptor = os.open(data / FILE, os.O_WRONLY | os.O_CREAT, 0o600)
        try:
            os.write(descriptor, json.dumps(dataclasses.asdict(self)).encode().ljust(max(SIZE, os.fstat(descriptor).st_size)))
            os.fdatasync(descriptor)
        finally:
            os.close(descriptor)

    def is_forgotten(self, stored: Json) -> bool:
        """Whether etcd is older than the data. The argument is etcd's copy."""
        return stored.get('count', 0) < self.count

    def is_restored(self, stored: Json) -> bool:
        """Whether the data is older than etcd. A crash between the two writes leaves etcd ahead by one."""
        return stored.get('count', 0) > self.count + 1

    def has_lost_mark(self, stored: Json) -> bool:
        """Whether the last write marked the data as unverified in etcd, and then failed on the disk."""
        return stored.get('count') == self.count + 1 and stored['unverified']

    def advance(self, stored: Json) -> None:
        self.count = stored['count'] if self.is_restored(stored) else self.count + 1

    def doubt(self, timeline: int) -> None:
        if not self.unverified:
            self.before = {'timeline': timeline, 'counts': self.seen}
            self.seen, self.unverified = {}, True

    def trust(self) -> None:
        self.unverified, self.diverged = False, ''

    def timeline_known_to(self, name: str, leader: Json) -> int:
        """Returns the leader's timeline from before the loss of the record, or 0 if the leader had not seen this member's last count.

        Every promotion up to that timeline was decided with a record that was at least as new as this member's data.
        """
        theirs = leader.get('before', {'counts': {}})
        ahead = theirs['counts'].get(name, -1) - self.before['counts'].get(name, self.count)
        # A member reads its count before it writes the next one. If the leader saw much more, this data is an earlier snapshot.
        return theirs['timeline'] if 0 <= ahead <= 2 else 0
