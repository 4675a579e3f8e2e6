"""What the operations of the import service share."""
import contextlib
import threading
from collections.abc import Iterator

from hapg_agent.common.session import Session
from hapg_agent.common.system import Failure
from hapg_agent.importer import fence, fingerprint, ownership
from hapg_agent.importer.poolers import Poolers
from hapg_agent.importer.settings import Database, Settings, listed, log
from hapg_agent.importer.sql import Server
from hapg_agent.importer.state import State, Store
from hapg_agent.importer.stream import Stream


class Context:
    def __init__(self, settings: Settings, source: Server, cluster: Server, poolers: Poolers) -> None:
        self.settings, self.source, self.cluster, self.poolers = settings, source, cluster, poolers
        self.databases = settings.databases
        self.store = Store(cluster, settings.id)
        self.streams: dict[Database, Stream] = {}
        self.activity: str | None = None
        self.cancel = threading.Event()
        # The connections of the streams when the checksums were equal. A new connection might follow a failover that lost changes.
        self.verified: dict[Stream, int] | None = None
        self._gate_lock = threading.Lock()
        source.gate = self._gate
        source.defaults = cluster.defaults = lambda database: self.state.parameters.get(database.name, {})

    @property
    def state(self) -> State:
        return self.store.state

    @property
    def direction(self) -> tuple[Server, Server]:
        """The server that accepts writes, and the other one."""
        return (self.cluster, self.source) if self.state.is_promoted else (self.source, self.cluster)

    @property
    def connections(self) -> dict[Stream, int]:
        return {stream: stream.connections for stream in self.streams.values()}

    def replaced_owners(self, database: Database) -> list[str]:
        return ownership.replaced(self.state.superusers, self.settings, database)

    def route(self) -> None:
        self.poolers.route('source' if self.state.routes and not self.state.is_promoted else 'cluster')

    def stop_streams(self) -> None:
        for stream in self.streams.values():
            stream.stop()
        self.streams, self.verified = {}, None

    def notices(self, *added: str) -> list[str]:
        for notice in added:
            log(notice)
        return list(dict.fromkeys([*self.state.notices, *added]))

    def check_schema(self, server: Server, database: Database, session: Session) -> None:
        before = (self.state.source_schemas if server.is_source else self.state.cluster_schemas)[database.name]
        if changed := fingerprint.changes(session, before):
            raise Failure(f'the schema of {database.name} has changed in {server} ({listed(changed)})')

    @contextlib.contextmanager
    def _gate(self, database: Database) -> Iterator[None]:
        """A superuser can override every other fence, so the source rejects all connections after the cutover."""
        if not self.state.is_promoted:
            yield
            return
        with self._gate_lock, self.source.connect() as session:
            fence.retire_source(session, database, connectable=True)
            try:
                yield
            finally:
                fence.allow_connections(session, database, False)
                fence.disconnect_clients(session, [database.source_name])
