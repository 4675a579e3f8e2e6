"""Moves the writes to the other server: the cutover, and its rollback.

The fences, not the poolers, ensure that only one server accepts writes. The switch commits when the state is saved. Before and after that
point, settle() can complete it from the state alone.
"""
import contextlib
import time

from hapg_agent.common.session import Session
from hapg_agent.common.system import Failure, in_parallel
from hapg_agent.importer import fence, fingerprint, loading, publisher, scope
from hapg_agent.importer.context import Context
from hapg_agent.importer.remainder import Remainder
from hapg_agent.importer.settings import Database
from hapg_agent.importer.state import Phase
from hapg_agent.importer.verification import CATCH_UP_SECONDS

PAUSED_CATCH_UP_SECONDS = 10


class Transfer:
    """The switch of one database. Its sessions are opened before the fence."""

    def __init__(self, context: Context, database: Database, sessions: contextlib.ExitStack, streams_back: bool) -> None:
        self._context, self._database, self._streams_back = context, database, streams_back
        self._stream = context.streams.get(database)
        self._origin, self._destination = (sessions.enter_context(server.connect(database)) for server in context.direction)
        self._origin.run(f"SET lock_timeout = '{CATCH_UP_SECONDS}s'")
        source = self._destination if context.state.is_promoted else self._origin
        context.check_schema(context.source, database, source)
        tables = scope.tables(source)
        # Without a stream, every table is compared after the fence, because a superuser can write during the final copy.
        omitted = [table for table in tables if not (table.streamed and self._stream)]
        self._remainder = Remainder(context, database, self._origin, self._destination, scope.whole(omitted))
        self._remainder.copy(is_fenced=False)
        self.approach()
        with context.direction[1].connect(database, options='') as ordinary:
            self._remainder.refresh_views(ordinary)
        if streams_back:
            if not context.state.is_promoted:
                names = {table.name for table in tables if table.streamed}
                publisher.publish(self._destination, [table for table in scope.tables(self._destination) if table.name in names])
            with context.direction[1].replicate(database) as replication:
                publisher.create_slot(replication, database)
        self.schema = fingerprint.read(self._destination)

    def approach(self) -> None:
        if self._stream:
            self._stream.catch_up(self._origin, CATCH_UP_SECONDS)

    def complete(self) -> None:
        self._origin.run('RESET lock_timeout')
        self._context.check_schema(self._context.direction[0], self._database, self._origin)
        if self._stream:
            self._stream.reach(self._origin, publisher.current_position(self._origin).lsn, PAUSED_CATCH_UP_SECONDS)
        self._remainder.copy(is_fenced=True)
        if self._streams_back:
            self._origin.run('SET synchronous_commit = on')
            publisher.set_position(self._origin, publisher.current_position(self._destination))


def save_access(context: Context, source: Session) -> None:
    access = context.state.access or {database.name: fence.read_access(source, database) for database in context.databases}
    context.store.save(access=access, unsettled=True)


def close_source(context: Context, source: Session) -> None:
    for database in context.databases:
        fence.allow_connections(source, database, False)
    fence.disconnect_clients(source, [database.source_name for database in context.databases])


def restore_source(context: Context, source: Session) -> None:
    for database in context.databases if context.state.access else []:
        if context.state.is_promoted or context.state.frozen:
            fence.retire_source(source, database, connectable=context.state.frozen)
        else:
            fence.open_source(source, database, context.state.access[database.name])


def freeze(context: Context) -> None:
    """Stops the writes of an offline import, and requests its final copy."""
    with context.source.connect() as source:
        save_access(context, source)
        close_source(context, source)
        context.store.save(phase=Phase.COPYING, frozen=True, error=None, restarts=0)


def switch(context: Context) -> None:
    forward = not context.state.is_promoted
    streams_back = context.state.online and (not forward or (context.state.reversible and decodes(context)))
    with contextlib.ExitStack() as sessions:
        source = sessions.enter_context(context.source.connect())
        source.run('SET synchronous_commit = on')
        save_access(context, source)
        transfers = [Transfer(context, database, sessions, streams_back) for database in context.databases]
        in_parallel(Transfer.approach, transfers)
        started = time.monotonic()
        try:
            context.poolers.pause()
            if forward:
                close_source(context, source)
            else:
                context.store.session.run(fence.limit_cluster(context.databases, is_open=False))
                fence.disconnect_clients(context.store.session, [database.name for database in context.databases])
            in_parallel(Transfer.complete, transfers)
            if context.verified != context.connections:
                raise Failure('replication was interrupted after the checksums were compared')
        except Exception:
            # settle() needs the cluster, which may be what has failed.
            if forward:
                restore_source(context, source)
            raise
        context.stop_streams()
        if forward:
            schemas = {database.name: transfer.schema for database, transfer in zip(context.databases, transfers)}
            opening = fence.limit_cluster(context.databases, is_open=True)
            context.store.save(opening, phase=Phase.PROMOTED, streams=streams_back, frozen=False, cluster_schemas=schemas)
        else:
            # This synchronous commit also flushes the large objects.
            restore_source(context, source)
            context.store.save(phase=Phase.READY, streams=streams_back, restarts=0)
            restore_source(context, source)
        context.route()
        context.store.save(pause_seconds=round(time.monotonic() - started, 2))


def decodes(context: Context) -> bool:
    return context.store.session.value('SHOW wal_level') == 'logical'


def settle(context: Context) -> None:
    """Makes the fences, slots and publications correspond to the state."""
    state = context.state
    if not state.streams:
        context.stop_streams()
    for stream in context.streams.values():
        stream.release()
    if state.is_promoted:
        context.store.session.run(fence.limit_cluster(context.databases, is_open=True))
        context.route()
        if not state.streams:
            publisher.drop_slots(context.cluster, context.databases)
    with context.source.connect() as source:
        restore_source(context, source)
    context.route()
    if state.phase == Phase.FAILED:
        loading.clean_source(context)
    elif state.online:
        publisher.drop_slots(context.direction[1], context.databases)
        for database in context.databases if state.phase == Phase.READY else []:
            with context.cluster.connect(database) as session:
                publisher.unpublish(session)
    context.store.save(unsettled=False, access=state.access if state.is_promoted or state.frozen else {})
