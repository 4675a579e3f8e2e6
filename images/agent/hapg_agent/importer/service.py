"""The requests that hapg sends, and the work that continues between them. Every request can be repeated."""
import contextlib
import threading
import time
from collections.abc import Callable

from hapg_agent.common.session import Error
from hapg_agent.common.system import Failure, describe, wait_until
from hapg_agent.importer import bulk, examination, fence, loading, publisher, relay_check, roles, switch, verification
from hapg_agent.importer.context import Context
from hapg_agent.importer.settings import listed, log
from hapg_agent.importer.state import Phase, Store
from hapg_agent.importer.stream import Stream

SCHEMA_CHECK_SECONDS = 30
ROW_CHECK_SECONDS = 600
EARLIER_COPY = (
    "An earlier release made this copy in the time zone GMT. If indexes or generated columns depend on the source's parameters, "
    "run 'deploy --rollback' and then 'deploy' to copy again."
)


class Service:
    def __init__(self, context: Context, relay_address: str) -> None:
        self._context, self._relay_address = context, relay_address
        self._lock = threading.Lock()
        self._problem: str | None = None
        self._schema_checked = 0.0

    def maintain(self) -> None:
        """Called once per second."""
        with self._lock:
            try:
                self._reconnect()
                self._resume()
                if self._context.state.phase == Phase.COPYING and not self._context.cancel.is_set():
                    self._problem = None
                    loading.load(self._context)
                self._supervise()
                self._problem = None
            except (Failure, Error) as error:
                self._report(error)

    def request(self, name: str) -> dict[str, object]:
        context = self._context
        if name == 'wait':
            wait_until(lambda: context.state.phase != Phase.COPYING, 20)
        elif name != 'status':
            operations: dict[str, Callable[[], None]] = {
                'start': self._start, 'freeze': self._freeze, 'thaw': self._thaw, 'roles': self._copy_roles, 'verify': self._verify,
                'promote': self._promote, 'return': self._return, 'finish': self._finish, 'abandon': self._abandon,
            }
            if name == 'abandon' or (name == 'thaw' and context.state.frozen):
                context.cancel.set()
            if context.state.phase != Phase.COPYING or context.cancel.is_set():
                self._execute(operations[name])
            elif name not in ('start', 'freeze', 'thaw'):
                raise Failure('the copy is still in progress')
        status = self.progress()
        if name in ('status', 'wait', 'start', 'return') and self._relays():
            problem = relay_check.problem(context.source, context.settings, self._relay_address)
            # A cutover may have closed the source meanwhile.
            if self._relays():
                status |= {'relayWorks': not problem, 'relayProblem': problem}
        return status

    def _relays(self) -> bool:
        state = self._context.state
        return state.routes and state.phase in (Phase.COPYING, Phase.READY, Phase.FAILED) and not state.access

    def _execute(self, operation: Callable[[], None]) -> None:
        with self._lock:
            self._context.cancel.clear()
            self._reconnect()
            try:
                operation()
            finally:
                try:
                    self._reconnect()
                    self._resume()
                except (Failure, Error) as error:
                    self._report(error)

    def _report(self, error: Exception) -> None:
        # The fences make either route safe, and other databases must not stay paused.
        self._context.route()
        if describe(error) != self._problem:
            log(describe(error))
        self._problem = describe(error)

    def progress(self) -> dict[str, object]:
        context, state = self._context, self._context.state
        streams = list(context.streams.values())
        copied = None
        if state.phase == Phase.COPYING:
            with contextlib.suppress(Error), context.cluster.connect() as session:
                names = [database.name for database in context.databases]
                copied = session.value('SELECT sum(pg_database_size(oid))::bigint FROM pg_database WHERE datname = ANY (%s)', names)
        measured = [(s.lag_bytes, s.lag_seconds) for s in streams if s.lag_bytes is not None and s.lag_seconds is not None]
        lag = max(measured) if streams and len(measured) == len(streams) else (None, None)
        notices = state.notices + [EARLIER_COPY] * (state.phase == Phase.READY and state.online and not state.parameters)
        return {
            'phase': state.phase, 'online': state.online, 'routes': state.routes, 'reversible': state.reversible, 'streams': state.streams,
            'frozen': state.frozen, 'activity': context.activity, 'totalBytes': state.bytes, 'copiedBytes': copied,
            'lagBytes': lag[0], 'lagSeconds': lag[1], 'copySeconds': state.copy_seconds, 'pauseSeconds': state.pause_seconds,
            'failure': state.error if state.phase == Phase.FAILED else None, 'notices': notices,
            'problem': self._problem or next((stream.problem for stream in streams if stream.problem), None),
        }

    def _reconnect(self) -> None:
        context = self._context
        try:
            context.store.session.run('SELECT 1')
        except Error:
            context.store.session.connection.close()
            context.stop_streams()
            context.store = Store(context.cluster, context.settings.id)

    def _resume(self) -> None:
        context = self._context
        if context.state.unsettled:
            switch.settle(context)
        context.route()
        if context.state.streams and not context.streams:
            context.streams = {database: Stream(*context.direction, database) for database in context.databases}

    def _supervise(self) -> None:
        context = self._context
        broken = next((f'{s.database.name}: {s.broken}' for s in context.streams.values() if s.broken), None)
        if context.state.is_promoted and broken:
            notice = f'Reverse replication has ended ({broken}). A rollback stops writes while it copies the changed tables.'
            context.store.save(streams=False, unsettled=True, notices=context.notices(notice))
        elif context.state.phase == Phase.READY and context.streams:
            if broken or time.monotonic() - self._schema_checked > SCHEMA_CHECK_SECONDS:
                self._check_source_schema()
            if broken and context.state.phase == Phase.READY:
                is_repairable = all(stream.has_gap for stream in context.streams.values() if stream.broken)
                (loading.restart if is_repairable else loading.fail)(context, broken)

    def _check_source_schema(self) -> None:
        context = self._context
        try:
            for database in context.databases:
                with context.source.connect(database) as session:
                    context.check_schema(context.source, database, session)
        except Failure as change:
            loading.fail(context, describe(change))
        self._schema_checked = time.monotonic()

    def _require(self, *phases: Phase) -> None:
        self._resume()
        if (state := self._context.state).phase not in phases:
            raise Failure(state.error or f"the import is in the phase '{state.phase}'")

    def _start(self) -> None:
        context = self._context
        self._resume()
        if context.state.phase not in (Phase.NEW, Phase.FAILED):
            return
        is_new = context.state.phase == Phase.NEW
        superusers = None if is_new else context.state.superusers
        cluster = context.cluster if is_new else None
        found = examination.examine(context.settings, context.source, cluster, ROW_CHECK_SECONDS, superusers=superusers)
        if is_new and not found.obstacles:
            # The copy drops these databases, so no client may write between the check and the drop.
            context.store.session.run(fence.limit_cluster(context.databases, is_open=False))
            fence.disconnect_clients(context.store.session, [database.name for database in context.databases])
            found.obstacles = [text for database in context.databases for text in examination.occupied(context.cluster, database)]
        if found.obstacles:
            if is_new:
                context.store.session.run(fence.limit_cluster(context.databases, is_open=True))
            raise Failure(' '.join(found.obstacles))
        context.store.save(
            phase=Phase.COPYING, online=not found.offline, routes=found.routes, reversible=found.reversible, bytes=found.bytes,
            error=None, restarts=0, notices=[], superusers=found.superusers,
            shared_roles=roles.read_shared(context.store.session, context.settings) if is_new else context.state.shared_roles,
        )

    def _freeze(self) -> None:
        if not self._context.state.frozen:
            self._require(Phase.READY)
            switch.freeze(self._context)

    def _thaw(self) -> None:
        if self._context.state.frozen:
            self._context.store.save(frozen=False, unsettled=True)
        self._resume()

    def _copy_roles(self) -> None:
        self._require(Phase.READY)
        loading.copy_roles(self._context)

    def _verify(self) -> None:
        if self._context.state.phase == Phase.READY:
            self._check_source_schema()
        self._require(Phase.READY, Phase.PROMOTED)
        verification.compare(self._context)

    def _promote(self) -> None:
        state = self._context.state
        if not state.is_promoted:
            self._require(Phase.READY)
            if not (state.online or state.frozen):
                raise Failure('the final copy has not been made')
            self._switch()

    def _return(self) -> None:
        if self._context.state.is_promoted:
            self._require(Phase.PROMOTED)
            self._switch()

    def _switch(self) -> None:
        if self._context.verified != self._context.connections:
            verification.compare(self._context)
        switch.switch(self._context)

    def _finish(self) -> None:
        """The cluster is cleaned first, because the source may be gone."""
        context = self._context
        if not context.state.is_promoted:
            raise Failure('the cutover has not happened')
        context.store.save(phase=Phase.FINISHED, streams=False, unsettled=True)
        self._drop_cluster_slots()
        for database in context.databases:
            publisher.uninstall(context.cluster, database)
        self._resume()
        loading.clean_source(context)

    def _abandon(self) -> None:
        context = self._context
        if context.state.is_promoted:
            raise Failure('the cluster accepts writes, so its databases cannot be discarded')
        # A new import has not replaced the databases, and an abandoned one has already handed them back.
        if context.state.phase not in (Phase.NEW, Phase.ABANDONED):
            loading.fail(context, 'the import is being abandoned')
            self._drop_cluster_slots()
            # This fails if the source is gone, in which case the copy may be all that remains.
            self._resume()
            for database in context.databases:
                bulk.recreate(context.store.session, database)
        context.store.save(fence.limit_cluster(context.databases, is_open=True), phase=Phase.ABANDONED)

    def _drop_cluster_slots(self) -> None:
        context = self._context
        context.stop_streams()
        if unreachable := publisher.drop_slots(context.cluster, context.databases):
            notice = f'A replication slot of the import may remain on {listed(unreachable)}. Drop it when the member is back.'
            context.store.save(notices=context.notices(notice))
