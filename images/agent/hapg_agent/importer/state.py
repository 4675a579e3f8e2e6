"""The state of the import. It is stored in the cluster, so that it changes in one transaction with the cluster's fence."""
import dataclasses
import enum
import json

from hapg_agent.common.system import Failure
from hapg_agent.importer.fence import Access
from hapg_agent.importer.settings import NAME
from hapg_agent.importer.sql import Server


class Phase(enum.StrEnum):
    NEW = 'new'
    COPYING = 'copying'
    # The copy is complete, and an online import follows the source.
    READY = 'ready'
    FAILED = 'failed'
    # The cluster accepts writes.
    PROMOTED = 'promoted'
    FINISHED = 'finished'
    ABANDONED = 'abandoned'


@dataclasses.dataclass(frozen=True)
class State:
    phase: str = Phase.NEW
    online: bool = False
    routes: bool = False
    reversible: bool = False
    # Whether the server that accepts writes has a slot from which the other one is updated.
    streams: bool = False
    # Whether an offline import has closed the source for its final copy.
    frozen: bool = False
    # Whether the fences, slots and publications may not correspond to the phase.
    unsettled: bool = False
    bytes: int = 0
    copy_seconds: float | None = None
    pause_seconds: float | None = None
    restarts: int = 0
    error: str | None = None
    notices: list[str] = dataclasses.field(default_factory=list)
    # See roles.read_shared. They are read before the first copy, so they never include a role that this import created.
    shared_roles: list[str] = dataclasses.field(default_factory=list)
    # See ownership.superusers. Empty if release aade93c3 started the import, because it did not change owners.
    superusers: list[str] = dataclasses.field(default_factory=list)
    # By database; see parameters.copy. Empty if release aade93c3 made the copy.
    parameters: dict[str, dict[str, str]] = dataclasses.field(default_factory=dict)
    # See roles.Copy.
    reversals: list[str] = dataclasses.field(default_factory=list)
    # By database. The access is saved before the source is fenced, and cleared after it has been reopened.
    access: dict[str, Access] = dataclasses.field(default_factory=dict)
    source_schemas: dict[str, dict[str, str]] = dataclasses.field(default_factory=dict)
    cluster_schemas: dict[str, dict[str, str]] = dataclasses.field(default_factory=dict)

    @property
    def is_promoted(self) -> bool:
        return self.phase in (Phase.PROMOTED, Phase.FINISHED)


class Store:
    """One session holds a lock and writes the state. After a failover, nothing can be saved without reading the state again."""

    def __init__(self, cluster: Server, import_id: str) -> None:
        self._id = import_id
        self.session = cluster.connect()
        if not self.session.value('SELECT pg_try_advisory_lock(hashtextextended(%s, 0))', NAME):
            self.session.connection.close()
            raise Failure('another instance of the import service is still connected to the cluster')
        self.session.run(f"""
            SET synchronous_commit = on;
            CREATE SCHEMA IF NOT EXISTS {NAME};
            CREATE TABLE IF NOT EXISTS {NAME}.state (id text PRIMARY KEY, state jsonb NOT NULL)""")
        # The update makes the last commit of the previous session durable.
        self.state = State(**self.session.value(
            f"INSERT INTO {NAME}.state VALUES (%s, '{{}}') ON CONFLICT (id) DO UPDATE SET id = excluded.id RETURNING state", import_id
        ))

    def save(self, statements: str = '', **changes: object) -> None:
        state = dataclasses.replace(self.state, **changes)
        self.session.run(f'{statements} UPDATE {NAME}.state SET state = %s WHERE id = %s', json.dumps(dataclasses.asdict(state)), self._id)
        self.state = state
