"""The cluster's keys in etcd.

The record exists if Patroni's key 'status' exists, which only a working leader writes. Without it, each member reports its history under
'election/members/', and all derive the same result. 'election/leader' overrides the result. If it is empty, any member may lead.
"""
import json
import re
import time
from collections.abc import Callable
from pathlib import Path

from hapg_agent.common import etcd, history
from hapg_agent.common.system import Json
from hapg_agent.election.comparison import Verdict, decide, eligible
from hapg_agent.election.voters import Voters
from hapg_agent.election.witness import Witness

ELECTION = 'election/'
DECISION = 'election/leader'
CONFIRMATION = 'election/confirmed'
REPORTS = 'election/members/'
WITNESSES = 'witness/'
# The timeline that the last promotion created.
PROMOTION = 'promotion'
# The members that must compare their data with the leader's, each with the first timeline that may have commits to keep.
UNVERIFIED = 'unverified/'
# The votes to release the lock early, the leader's objection, and the last lock that was released. Each value is a lock's revision.
VOTES, VETO, RELEASED = 'release/votes/', 'release/veto', 'release/last'
# An outdated configuration or system identifier is as wrong as an outdated leader. The next leader writes all of these again.
PATRONI = ('status', 'leader', 'sync', 'failsafe', 'failover', 'history', 'config', 'initialize', 'members/')
# The entry of the dynamic configuration that lists the members.
MEMBERS = 'hapostgres_members'


class Operations:
    """Builds the operations of a transaction. A name that ends with a slash stands for all keys below it."""

    def __init__(self, prefix: str) -> None:
        self.prefix = re.sub('/+', '/', f'/{prefix}/')

    def select(self, name: str) -> Json:
        key = self.prefix + name
        return {'key': etcd.encode(key)} | ({'range_end': etcd.encode(key[:-1] + '0')} if key.endswith('/') else {})

    def put(self, name: str, value: str) -> Json:
        return etcd.put(self.prefix + name, value)

    def delete(self, *names: str) -> list[Json]:
        return [{'request_delete_range': self.select(name)} for name in names]

    def is_unchanged(self, name: str, revision: str | int) -> Json:
        return self.select(name) | {'target': 'MOD', 'mod_revision': revision}

    def announce(self, timeline: int, others: list[str], gives_up: bool) -> list[Json]:
        """Precedes the promotion that creates the timeline. The other members must compare their data in two cases.

        An operator may have given up commits. Or a leader was lost before its timeline was known, so that the number is used twice.
        """
        def branch(condition: Json, *operations: Json) -> Json:
            return {'request_txn': {'compare': [condition], 'success': operations}}

        first = str(timeline - gives_up)
        doubts = [branch(self.is_unchanged(UNVERIFIED + name, 0), self.put(UNVERIFIED + name, first)) for name in others]
        is_used = self.put(PROMOTION, f'{timeline - 1:08X}')['request_put'] | {'target': 'VALUE', 'result': 'GREATER'}
        return [*(doubts if gives_up else [branch(is_used, *doubts)]), self.put(PROMOTION, f'{timeline:08X}')]

    def waive(self, *more: str) -> list[Json]:
        """Lets any member lead without a comparison, because a restore or an upgrade selects the leader.

        Patroni would not promote a member that is behind the position in 'status', or is missing from 'failsafe'.
        """
        return [*self.delete('leader', 'status', 'failover', 'failsafe', PROMOTION, UNVERIFIED, *more), self.put(DECISION, '')]


class Record:
    def __init__(self, call: Callable[..., Json], prefix: str) -> None:
        """Reads all keys at one revision. The function sends a request to etcd."""
        self._call, self._operations = call, Operations(prefix)
        self.requested_at = time.monotonic()
        response = call('kv/range', **self._operations.select(''))
        self.term, self.revision = (int(response['header'][name]) for name in ('raft_term', 'revision'))
        self.values: dict[str, str] = {}
        self._created: dict[str, str] = {}
        self._modified: dict[str, str] = {}
        for entry in response.get('kvs', []):
            key, value = (etcd.decode(entry.get(part, '')) for part in ('key', 'value'))
            name = key.removeprefix(self._operations.prefix)
            self.values[name], self._created[name], self._modified[name] = value, entry['create_revision'], entry['mod_revision']
        self.reports, self.witnesses, self.members = self._directory(REPORTS), self._directory(WITNESSES), self._directory('members/')
        self.exists, self.leader = 'status' in self.values, self.values.get('leader')

    @property
    def lock(self) -> str:
        """The revision of the leader lock, which changes with each holder and each lease."""
        return self._modified.get('leader', '')

    @property
    def is_waived(self) -> bool:
        return not self.exists and self.values.get(DECISION) == ''

    @property
    def configuration(self) -> Json:
        return parse(self.values.get('config', ''))

    @property
    def sync(self) -> Json:
        return parse(self.values.get('sync', ''))

    def first_doubted_timeline(self, name: str) -> int:
        """Returns 0 unless a promotion has required the member to compare its data."""
        return int(self.values.get(UNVERIFIED + name, 0))

    def remove_voter(self, name: str) -> bool:
        """Writes the key in any case, which voids what the leader knows of the member's position. Returns False if the key has changed."""
        if not (leader := self.sync.get('leader')):
            return True
        change = self._operations.put('sync', json.dumps(Voters.parse(self.sync).without(name).as_key(leader)))
        unchanged = self._operations.is_unchanged('sync', self._modified['sync'])
        return self._call('kv/txn', compare=[unchanged], success=[change]).get('succeeded', False)

    def is_confirmed(self, reader: str) -> bool:
        """Whether enough members have checked the record in this Raft term. A restored etcd always starts a new term.

        A member without a witness has the image of an earlier release or was excluded from an election, so it is not awaited.
        """
        current = {name for name, witness in self.witnesses.items() if witness['term'] == self.term}
        members = self.configuration.get(MEMBERS, [])
        silent = [name for name in members if name != reader and name in self.witnesses and name not in current]
        vouched = CONFIRMATION in self.values or any(self.witnesses[name]['confirmed'] for name in current)
        return vouched or 2 * len(silent) <= len(members)

    def verdict(self, members: list[str]) -> Verdict:
        selected = self.values.get(DECISION)
        return Verdict(selected, {}) if not self.exists and selected in eligible(self.reports) else decide(members, self.reports)

    def report(self, name: str, data: Path, priority: int, members: list[str], waiting: bool) -> None:
        known = {*members, *(history.saved_configuration(data) or {}).get(MEMBERS, [])}
        facts = {'priority': priority, 'members': sorted(known), 'waiting': waiting, 'diverged': bool(Witness.load(data).diverged)}
        self.put(REPORTS + name, json.dumps(history.read(data) | facts))

    def attest(self, name: str, witness: Json) -> None:
        self._call('kv/txn', success=[self._operations.put(WITNESSES + name, json.dumps(witness | {'term': self.term}))])

    def put(self, name: str, value: str) -> None:
        self._change(self._operations.put(name, value))

    def put_expiring(self, name: str, value: str, seconds: int) -> None:
        self._change(self._expiring(name, value, seconds))

    def release(self, unchanged: list[str], seconds: int) -> bool:
        """Deletes the leader's keys and marks the release for that long. Returns False if one of the given keys has changed."""
        conditions = [self._operations.is_unchanged(name, self._modified.get(name, 0)) for name in unchanged]
        changes = [self._expiring(RELEASED, self.lock, seconds), *self._operations.delete(f'members/{self.leader}', 'leader', VOTES)]
        return self._call('kv/txn', compare=conditions, success=changes).get('succeeded', False)

    def delete(self, *names: str) -> None:
        if present := [name for name in names if any(key == name or name.endswith('/') and key.startswith(name) for key in self.values)]:
            self._change(*self._operations.delete(*present))

    def withdraw(self, name: str) -> None:
        """Deletes what this member's Patroni has written before a rejected promotion. It would exclude the other members."""
        if self.leader in (name, None):
            self.delete('leader', 'sync', 'failsafe')

    def discard(self, *more: str) -> None:
        self._change(*self._operations.delete(*PATRONI, *more))

    def select(self, name: str) -> bool:
        """Returns False if a leader has appeared. Without its witness, a member that is absent now will compare its data on its return."""
        return self._change(*self._operations.delete(*(PATRONI if self.exists else ()), WITNESSES), self._operations.put(DECISION, name))

    def _change(self, *operations: Json) -> bool:
        """Has no effect if the record or its lock has been created or deleted since it was read."""
        names = ('status', 'leader') if self.exists else ('status',)
        unchanged = [self._operations.select(name) | {'target': 'CREATE', 'create_revision': self._created.get(name, 0)} for name in names]
        return self._call('kv/txn', compare=unchanged, success=operations).get('succeeded', False)

    def _expiring(self, name: str, value: str, seconds: int) -> Json:
        lease = self._call('lease/grant', TTL=seconds)['ID']
        return {'request_put': self._operations.put(name, value)['request_put'] | {'lease': lease}}

    def _directory(self, directory: str) -> dict[str, Json]:
        return {key.removeprefix(directory): parse(value) for key, value in self.values.items() if key.startswith(directory)}


def parse(value: str) -> Json:
    """Patroni also ignores a value that is not a JSON object."""
    try:
        parsed = json.loads(value)
    except ValueError:
        return {}
    return parsed if isinstance(parsed, dict) else {}
