"""Applies the changes of one database on the other server, in either direction.

A subscription would need a network path between the servers and a stored password. It also cannot stop at a given commit, which the
comparison of checksums requires. The position is committed together with the changes, so each change is applied exactly once.
"""
import contextlib
import math
import select
import socket
import struct
import threading
import time
from collections.abc import Iterator
from typing import Any

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import Failure, describe, wait_until
from hapg_agent.copying.sessions import is_transient
from hapg_agent.importer import bulk, publisher, scope
from hapg_agent.importer.pgoutput import Translator
from hapg_agent.importer.publisher import Position
from hapg_agent.importer.settings import NAME, Database, Gap, log
from hapg_agent.importer.sql import Server

# Several transactions share one commit, which waits for a synchronous replica.
COMMIT_SECONDS = 0.2
BATCH_BYTES = 256 * 1024
# A transaction locks each table that it changes, and the indexes of that table.
BATCH_TABLES = 50
# Applying a change takes about five times its size, which must fit into the service's memory limit.
MAX_CHANGE_BYTES = 512 << 20
# The errors of a slot that was dropped, was invalidated, or lacks WAL.
LOST_SLOT = ('42704', '55000', '58P01')
# The start of the protocol's timestamps, in Unix time.
EPOCH = 946684800


def exact_printer(session: Session) -> bytes:
    if int(session.value('SHOW extra_float_digits')) > 0:
        return b'concat'
    session.run("""
        CREATE FUNCTION pg_temp.exact(anyelement) RETURNS text LANGUAGE sql STABLE SET extra_float_digits = 3 AS 'SELECT concat($1)'""")
    return b'pg_temp.exact'


class Stream(threading.Thread):
    def __init__(self, origin: Server, destination: Server, database: Database) -> None:
        super().__init__(daemon=True)
        self.origin, self.destination, self.database = origin, destination, database
        # Why the stream is reconnecting, and why it has ended for good.
        self.problem: str | None = None
        self.broken: str | None = None
        self.has_gap = False
        self.truncated: set[str] = set()
        self.lag_bytes: int | None = None
        self.lag_seconds: float | None = None
        self.connections = 0
        # No transaction that commits at or after this LSN is applied.
        self.limit = math.inf
        self._waiting_at = 0
        self._position = Position(0, 0)
        self._commit_time: float | None = None
        self._stopping = threading.Event()
        self._disconnecting = threading.Event()
        self.start()

    def reach(self, origin: Session, lsn: int, seconds: float) -> None:
        """Waits until exactly the transactions before the LSN are applied, and holds the stream there."""
        self.limit = lsn
        publisher.beat(origin)
        wait_until(lambda: self._waiting_at >= lsn or self.broken, seconds)
        if self._waiting_at < lsn:
            reason = self.broken or self.problem or 'changes are still being applied'
            raise Failure(f'{self.destination} did not catch up with database {self.database.name} within {seconds} s: {reason}')

    def catch_up(self, origin: Session, seconds: float) -> None:
        try:
            self.reach(origin, publisher.current_position(origin).lsn, seconds)
        finally:
            self.release()

    def release(self) -> None:
        self.limit = math.inf

    def stop(self) -> None:
        self._stopping.set()
        self._disconnecting.set()
        self.join()

    def run(self) -> None:
        while not self._stopping.is_set():
            try:
                with self.origin.connect(self.database) as origin, self.destination.connect(self.database) as destination:
                    with self.origin.replicate(self.database) as replication, self._watched(origin, destination, replication):
                        self._follow(origin, destination, replication.connection.cursor())
            except Exception as error:
                if self._stopping.is_set():
                    return
                self._waiting_at, self.lag_bytes, self.lag_seconds = 0, None, None
                self.connections += 1
                if not is_transient(error):
                    self.has_gap = isinstance(error, Gap) or getattr(error, 'pgcode', None) in LOST_SLOT
                    self.broken = describe(error)
                    return
                if describe(error) != self.problem:
                    log(f'{self.database.name}: {describe(error)}')
                self.problem = describe(error)
                self._stopping.wait(1)

    def _follow(self, origin: Session, destination: Session, changes: Any) -> None:
        destination.run('SET session_replication_role = replica; SET synchronous_commit = on; SET lock_timeout = 0')
        # The update waits for a commit of the previous connection, and makes that commit durable.
        lsn, beat = destination.run(f'UPDATE {NAME}.position SET id = id RETURNING lsn, beat')[0]
        if lsn < self._position.lsn:
            raise Gap(f'{self.destination} lost applied changes in a failover')
        if lsn > publisher.current_position(origin).lsn:
            raise Gap(f'{self.origin} lost replicated changes in a failover')
        received = self._position = Position(int(lsn), beat)
        destination.adopt(self.destination.defaults(self.database))
        translator = Translator(scope.tables(destination), destination.codec, beat, exact_printer(destination), self.truncated)
        publisher.release_slot(origin, self.database)
        options = {'proto_version': '1', 'publication_names': NAME}
        changes.start_replication(publisher.slot_of(self.database), start_lsn=received.lsn, options=options, status_interval=1)
        self.problem = None
        inside, committed = False, 0.0

        def send(ending: bytes = b'') -> list[Any]:
            is_open = destination.connection.get_transaction_status()
            try:
                return destination.run((b'' if is_open else b'BEGIN') + translator.take() + ending)
            except Error as error:
                if is_transient(error):
                    raise
                raise Failure(f'{self.destination} rejected a replicated change: {bulk.with_hint(describe(error))}') from error

        def commit() -> None:
            if received != self._position:
                advance = f';UPDATE {NAME}.position SET lsn = {received.lsn}, beat = {received.beat} WHERE lsn = {self._position.lsn}'
                if not send(f'{advance} RETURNING id'.encode()):
                    raise Error('another instance of the import service has applied these changes')
                destination.run('COMMIT')
                translator.touched.clear()
                self._position = received
                changes.send_feedback(flush_lsn=received.lsn)

        while not self._stopping.is_set():
            if not inside and (time.monotonic() - committed > COMMIT_SECONDS or len(translator.touched) > BATCH_TABLES):
                commit()
                committed = time.monotonic()
            if (message := changes.read_message()) is None:
                select.select([changes], [], [], COMMIT_SECONDS)
            elif (payload := message.payload)[:1] == b'B':
                inside = True
                if (final := struct.unpack_from('!Q', payload, 1)[0]) >= self.limit:
                    commit()
                    self._waiting_at = final
                    wait_until(lambda: final < self.limit or self._disconnecting.is_set(), math.inf)
                    if self._disconnecting.is_set():
                        raise Error(f'the connection to {self.origin} was lost')
                    self._waiting_at = 0
            elif payload[:1] == b'C':
                end, moment = struct.unpack_from('!Qq', payload, 10)
                inside, received, self._commit_time = False, Position(end, translator.beat), EPOCH + moment / 1e6
            elif len(payload) > MAX_CHANGE_BYTES:
                raise Failure(f'a changed row exceeds {MAX_CHANGE_BYTES >> 20} MB as text. Do not write such rows during the import')
            else:
                translator.read(payload)
                if len(translator.statements) > BATCH_BYTES:
                    send()

    @contextlib.contextmanager
    def _watched(self, origin: Session, destination: Session, replication: Session) -> Iterator[None]:
        """A server that shuts down waits for its streams. This disconnects them even while the destination blocks."""
        sockets = [destination.duplicate_socket(), replication.duplicate_socket()]

        def watch() -> None:
            with contextlib.suppress(Error):
                while not self._stopping.is_set() and not self._disconnecting.wait(1):
                    self._measure(origin)
            self._disconnecting.set()
            for connection in sockets:
                with connection, contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)

        self._disconnecting.clear()
        watcher = threading.Thread(target=watch, daemon=True)
        watcher.start()
        try:
            yield
        finally:
            self._disconnecting.set()
            watcher.join()

    def _measure(self, origin: Session) -> None:
        """The heartbeat also advances the slot while only other databases are written."""
        lsn, now = origin.run("SELECT pg_current_wal_lsn() - '0/0', extract(epoch FROM clock_timestamp())::float8")[0]
        if self._commit_time:
            self.lag_bytes = max(0, int(lsn) - self._position.lsn)
            self.lag_seconds = round(now - self._commit_time, 1) if self.lag_bytes else 0
        publisher.beat(origin)
