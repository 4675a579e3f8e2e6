"""Selects the first leader if etcd has no record of the cluster. Patroni alone would promote whichever member starts first.

The record is Patroni's key 'status', which only a working leader writes. Without it, each member reports its history under
'election/members/', and all derive the same result. 'election/leader' overrides the result. If it is empty, any member may lead.
"""
import base64
import dataclasses
import json
import re
from collections.abc import Callable
from pathlib import Path

from hapg_agent.common import history
from hapg_agent.common.system import Json

DECISION = 'election/leader'
REPORTS = 'election/members/'
# The entry of the dynamic configuration that lists the members.
MEMBERS = 'hapostgres_members'


@dataclasses.dataclass(frozen=True)
class Verdict:
    """The candidate has the newest history among those that may lead. It leads if there are no obstacles, which are listed by member."""
    candidate: str | None
    obstacles: dict[str, str]


def progress(report: Json) -> tuple[int, int]:
    return report['timeline'], report['position']


def eligible(reports: dict[str, Json]) -> list[str]:
    return sorted(name for name, report in reports.items() if report['timeline'] and report['priority'] > 0)


def obstacle(report: Json | None, best: Json | None) -> str:
    if report is None:
        return 'has not been examined'
    if report['error']:
        return f"has data that cannot be read ({report['error']})"
    if report['empty']:
        return 'has no data, so its disk may be unmounted'
    if not report['timeline']:
        return '' if best else 'has an incomplete copy'
    if best and report['system'] != best['system']:
        return 'has the data of another database cluster'
    if best and report['timeline'] == best['timeline'] and report['forks'] != best['forks']:
        return f"has a different timeline {report['timeline']}"
    return 'has the newest data, but is not allowed to lead' if not best or progress(report) > progress(best) else ''


def decide(members: list[str], reports: dict[str, Json]) -> Verdict:
    """A member's own list can be outdated, so the lists of all members with data count too."""
    used = {name: report for name, report in reports.items() if not report['empty']}
    expected = sorted({*members, *used, *(name for report in used.values() for name in report['members'])})
    best = max(eligible(used), key=lambda name: (progress(used[name]), used[name]['primary'], used[name]['priority']), default='')
    reasons = {name: obstacle(reports.get(name), used.get(best)) for name in expected if used or name not in reports}
    return Verdict(best or None, {name: reason for name, reason in reasons.items() if reason})


class Election:
    def __init__(self, call: Callable[..., Json], prefix: str) -> None:
        """Reads the cluster's keys. The function sends a request to etcd."""
        self._call, self._prefix = call, re.sub('/+', '/', f'/{prefix}/')
        entries = call('kv/range', **self._range('')).get('kvs', [])
        pairs = ([base64.b64decode(entry.get(part, '')).decode(errors='replace') for part in ('key', 'value')] for entry in entries)
        self.keys = {key.removeprefix(self._prefix): value for key, value in pairs}
        self.reports = {key.removeprefix(REPORTS): json.loads(value) for key, value in self.keys.items() if key.startswith(REPORTS)}

    @property
    def is_needed(self) -> bool:
        return 'status' not in self.keys and self.keys.get(DECISION) != ''

    def verdict(self, members: list[str]) -> Verdict:
        return Verdict(self.keys[DECISION], {}) if self.keys.get(DECISION) in eligible(self.reports) else decide(members, self.reports)

    def report(self, name: str, data: Path, priority: int, members: list[str], waiting: bool) -> None:
        known = {*members, *(history.saved_configuration(data) or {}).get(MEMBERS, [])}
        self.put(REPORTS + name, json.dumps(history.read(data) | {'priority': priority, 'members': sorted(known), 'waiting': waiting}))

    def put(self, key: str, value: str) -> None:
        self._change('failure', {'request_put': self._key(key) | {'value': base64.b64encode(value.encode()).decode()}})

    def withdraw(self, name: str) -> None:
        """Deletes what this member's Patroni has written before a rejected promotion. It would exclude the other members."""
        if self.keys.get('leader', name) == name:
            keys = self.keys.keys() & {'leader', 'sync', 'failsafe'}
            self._change('failure', *({'request_delete_range': self._key(key)} for key in keys))

    def close(self) -> None:
        if self.reports or DECISION in self.keys:
            self._change('success', {'request_delete_range': self._range('election/')})

    def _change(self, branch: str, *operations: Json) -> None:
        """The branch 'success' runs if the record exists, and 'failure' otherwise."""
        recorded = self._key('status') | {'target': 'CREATE', 'result': 'GREATER', 'create_revision': 0}
        self._call('kv/txn', compare=[recorded], **{branch: operations})

    def _key(self, name: str) -> Json:
        return {'key': base64.b64encode((self._prefix + name).encode()).decode()}

    def _range(self, directory: str) -> Json:
        return self._key(directory) | {'range_end': base64.b64encode((self._prefix + directory)[:-1].encode() + b'0').decode()}
