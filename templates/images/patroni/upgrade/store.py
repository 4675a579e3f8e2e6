"""The phase of an upgrade in etcd. A phase changes in one transaction with Patroni's keys, so only one version can have a leader."""
import base64
import enum
import json
import urllib.request
from typing import Any

from settings import Settings
from system import Failure, tls


class Phase(enum.StrEnum):
    PREPARED = 'prepared'
    PAUSED = 'paused'
    STOPPED = 'stopped'
    FAILED = 'failed'
    COMMITTED = 'committed'
    FINISHED = 'finished'
    ROLLED_BACK = 'rolled-back'


# In these phases, the new version has never accepted a write.
UNCOMMITTED = (Phase.PREPARED, Phase.PAUSED, Phase.STOPPED, Phase.FAILED)

Operation = dict[str, Any]


class Unavailable(Failure):
    """No etcd member responded. A write may still have been applied."""


class WrongPhase(Failure):
    """Another process has changed the phase."""


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def put(key: str, value: str) -> Operation:
    return {'request_put': {'key': encode(key), 'value': encode(value)}}


class Store:
    def __init__(self, settings: Settings) -> None:
        self._endpoints = list(settings.etcd)
        self._prefix = settings.prefix
        self._key = f'/hapostgres-upgrades{settings.prefix}/{settings.id}'
        self._tls = tls()

    def read(self) -> dict[str, Any]:
        return self._read()[0]

    def phase(self) -> Phase:
        return Phase(self.read()['phase'])

    def advance(self, allowed: tuple[Phase, ...], phase: Phase, *operations: Operation, **facts: object) -> None:
        """Atomically sets the phase and applies the operations, if the current phase is allowed."""
        while True:
            state, revision = self._read()
            if state['phase'] not in allowed:
                if state['phase'] == phase:
                    return
                raise WrongPhase(f"the upgrade is in the phase '{state['phase']}' and cannot enter the phase '{phase}'")
            unchanged = {'key': encode(self._key), 'target': 'MOD', 'mod_revision': revision}
            change = put(self._key, json.dumps({**state, **facts, 'phase': phase}))
            if self._call('txn', {'compare': [unchanged], 'success': [change, *operations]}).get('succeeded'):
                return

    def patroni(self, key: str) -> str:
        """Returns the value of one of Patroni's keys; empty if the key does not exist."""
        return self._get(f'{self._prefix}/{key}')[0]

    def configuration_revision(self) -> int:
        return self._get(f'{self._prefix}/config')[1]

    def configure(self, changes: dict[str, Any]) -> Operation:
        """Replaces top-level entries of the dynamic configuration. None removes an entry."""
        merged = {**json.loads(self.patroni('config')), **changes}
        return put(f'{self._prefix}/config', json.dumps({key: value for key, value in merged.items() if value is not None}))

    def hand_over(self, system_id: str, leader: str) -> list[Operation]:
        """Makes Patroni reject data with any other system identifier, and elect the given member."""
        stale = [{'key': encode(f'{self._prefix}/{key}')} for key in ('status', 'history', 'failover', 'failsafe', 'leader')]
        stale.append({'key': encode(f'{self._prefix}/members/'), 'range_end': encode(f'{self._prefix}/members0')})
        return [
            *({'request_delete_range': keys} for keys in stale),
            put(f'{self._prefix}/initialize', system_id),
            put(f'{self._prefix}/sync', json.dumps({'leader': leader, 'sync_standby': None})),
        ]

    def _read(self) -> tuple[dict[str, Any], int]:
        value, revision = self._get(self._key)
        return json.loads(value) if value else {'phase': Phase.PREPARED}, revision

    def _get(self, key: str) -> tuple[str, int]:
        for entry in self._call('range', {'key': encode(key)}).get('kvs', []):
            return base64.b64decode(entry.get('value', '')).decode(), int(entry['mod_revision'])
        return '', 0

    def _call(self, method: str, request: dict[str, Any]) -> dict[str, Any]:
        errors = []
        for endpoint in list(self._endpoints):
            try:
                with urllib.request.urlopen(f'{endpoint}/v3/kv/{method}', json.dumps(request).encode(), 5, context=self._tls) as response:
                    return json.load(response)
            except OSError as error:
                errors.append(f'{endpoint}: {error}')
                self._endpoints.append(self._endpoints.pop(0))
        raise Unavailable(f"no etcd member responded ({'; '.join(errors)})")
