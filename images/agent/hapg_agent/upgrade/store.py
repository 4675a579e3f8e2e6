"""The phase of an upgrade in etcd. A phase changes in one transaction with Patroni's keys, so only one version can have a leader."""
import enum
import json
from typing import Any

from hapg_agent.common.etcd import Client, encode, put
from hapg_agent.common.system import Failure, Json
from hapg_agent.patroni.keys import Keys
from hapg_agent.upgrade.settings import Settings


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


class WrongPhase(Failure):
    """Another process has changed the phase."""


class Store(Keys):
    def __init__(self, settings: Settings) -> None:
        super().__init__(Client(settings.etcd), settings.prefix)
        self._key = f'/hapostgres-upgrades{settings.prefix}/{settings.id}'

    def read(self) -> dict[str, Any]:
        return self._read()[0]

    def phase(self) -> Phase:
        return Phase(self.read()['phase'])

    def advance(self, allowed: tuple[Phase, ...], phase: Phase, *operations: Json, **facts: object) -> None:
        """Atomically sets the phase and applies the operations, if the current phase is allowed."""
        while True:
            state, revision = self._read()
            if state['phase'] not in allowed:
                if state['phase'] == phase:
                    return
                raise WrongPhase(f"the upgrade is in the phase '{state['phase']}' and cannot enter the phase '{phase}'")
            unchanged = {'key': encode(self._key), 'target': 'MOD', 'mod_revision': revision}
            change = put(self._key, json.dumps({**state, **facts, 'phase': phase}))
            if self.client.call('kv/txn', compare=[unchanged], success=[change, *operations]).get('succeeded'):
                return

    def _read(self) -> tuple[dict[str, Any], int]:
        value, revision = self.client.get(self._key)
        return json.loads(value) if value else {'phase': Phase.PREPARED}, revision
