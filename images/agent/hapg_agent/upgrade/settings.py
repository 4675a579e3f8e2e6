"""The description of one upgrade, which hapg passes as JSON, and the paths in a member's directory."""
import dataclasses
import sys
from typing import Any

from hapg_agent.storage.directory import HOME

# The entrypoint runs this program if WORK contains the settings.
WORK = HOME / 'upgrade'
SETTINGS = WORK / 'settings.json'


@dataclasses.dataclass(frozen=True)
class Settings:
    """An image of release aade93c3 reads these from SETTINGS during a rollback, and rejects any other field."""
    id: str
    old_version: int
    new_version: int
    leader: str
    replicas: list[str]
    """The members that are relinked."""
    kept: str
    """The member that keeps the old version."""
    domain: str
    port: int
    rest_port: int
    superuser: str
    etcd: list[str]
    prefix: str
    """The common prefix of Patroni's keys in etcd."""
    old_configuration: dict[str, Any]
    new_configuration: dict[str, Any]
    """Patroni's dynamic configuration."""
    poolers: bool
    pools_sessions: bool
    pinned_extensions: dict[str, list[str]]
    """By database, the extensions whose version the manifest sets."""
    extension_check: str
    """The SQL that a deployment runs before it updates an extension: extension.sql and overloads.sql."""
    collations: str
    """The digest of the collation dependencies that were checked."""
    trial_seconds: float
    timeout: float

    @property
    def members(self) -> list[str]:
        return [self.leader, *self.replicas, self.kept]


def log(message: str) -> None:
    print(f'upgrade: {message}', file=sys.stderr, flush=True)
