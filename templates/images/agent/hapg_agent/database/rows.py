"""Copies and compares rows. Both use only COPY, and a checksum that does not depend on the order of the rows."""
import collections
import os
from typing import BinaryIO

from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, background, describe, in_parallel
from hapg_agent.database.pace import Pace
from hapg_agent.database.source import connect
from hapg_agent.database.staging import Staging
from hapg_agent.importer import catalog
from hapg_agent.importer.bulk import JOBS
from hapg_agent.importer.catalog import Table
from hapg_agent.postgres.session import Error, Session

BLOCK = 256 << 10
# The text of these types, and of types that contain them, can change each time that it is parsed.
STABLE_COLUMNS = """
    WITH RECURSIVE unstable (id) AS (
        SELECT unnest('{xml,tsquery,jsonpath}'::regtype[])::oid
        UNION SELECT t.oid FROM unstable, pg_type t
        WHERE id IN (typelem, typbasetype) OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = typrelid AND atttypid = id))
    SELECT quote_ident(attname) FROM pg_attribute
    WHERE attrelid = %s AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND atttypid NOT IN (TABLE unstable)"""


class Checksum:
    """The file of a COPY. Python's hash of bytes is SipHash, with a random key for each process."""

    def __init__(self) -> None:
        self.rows = self.total = 0

    def write(self, row: bytes) -> None:
        self.rows += 1
        self.total += hash(row)


class Stream(Checksum):
    def __init__(self, file: BinaryIO, pace: Pace) -> None:
        super().__init__()
        self._file, self._pace = file, pace
        # psycopg2 replaces an exception of read() with its own.
        self.failure: Failure | None = None

    def read(self, _size: int) -> bytes:
        lines = self._file.readlines(BLOCK)
        self.rows += len(lines)
        self.total += sum(map(hash, lines))
        try:
            self._pace(len(block := b''.join(lines)))
        except Failure as failure:
            self.failure = failure
            raise
        return block


def checksum(session: Session, *subjects: str) -> tuple[int, int]:
    result = Checksum()
    for subject in subjects:
        session.connection.cursor().copy_expert(f'COPY {subject} TO STDOUT', result)
    return result.rows, result.total


def transfer(source: Session, subject: str, destination: Session, statement: str, pace: Pace) -> tuple[int, int]:
    """Returns the checksum. The private server writes to a pipe, which avoids a call into Python for each row."""
    reading, writing = os.pipe()

    def send() -> None:
        with open(writing, 'wb'):
            source.run(f"COPY {subject} TO '/proc/{os.getpid()}/fd/{writing}'")

    sent = background(send)
    with open(reading, 'rb', BLOCK) as file:
        stream = Stream(file, pace)
        try:
            destination.connection.cursor().copy_expert(statement, stream)
        except Error as error:
            raise stream.failure or error from None
    sent.result()
    return stream.rows, stream.total


class Rows:
    def __init__(self, source: Session, staging: Staging) -> None:
        self._source, self._staging = source, staging
        # Rows of a table that is partitioned by the hash of an enum move to other partitions, so those form one group.
        self._groups: dict[str, list[Table]] = collections.defaultdict(list)
        for table in catalog.tables(source):
            self._groups[table.root or table.name].append(table)
        self._of_extensions = source.column('SELECT unnest(extconfig) FROM pg_extension')
        self._sums: dict[str, tuple[int, int]] = {}

    @property
    def progress(self) -> str:
        return f'{len(self._sums)} of {len(self._groups)} tables'

    def copy(self, endpoint: Endpoint, pace: Pace) -> None:
        pending = iter(list(self._groups))

        def work(_: int) -> None:
            with connect(endpoint) as source:
                try:
                    for name in pending:
                        rows, totals = zip(*(self._copy(source, table, pace) for table in self._groups[name]))
                        self._sums[name] = sum(rows), sum(totals)
                finally:
                    # After an error, the other threads start no further table.
                    collections.deque(pending, 0)

        in_parallel(work, range(JOBS))

    def compare(self, warnings: list[str]) -> tuple[int, int]:
        """Returns the numbers of tables and rows."""
        for name, tables in self._groups.items():
            actual = checksum(self._staging.admin, *(f'{table.name} {self._columns(table)}' for table in tables))
            if actual == self._sums[name]:
                continue
            stable = self._source.column(STABLE_COLUMNS, tables[0].oid)
            subjects = [f"{table.name} ({', '.join(stable)})" for table in tables if stable]
            if actual[0] != self._sums[name][0] or checksum(self._source, *subjects) != checksum(self._staging.admin, *subjects):
                raise Failure(f'the rows of {name} differ from those in the recovered database')
            warnings.append(f'xml, tsquery or jsonpath values in {name} have another text after the load, so they could not be compared')
        return len(self._sums), sum(rows for rows, _ in self._sums.values())

    def _columns(self, table: Table) -> str:
        columns = self._groups[table.root or table.name][0].columns
        return f"({', '.join(columns)})" if columns else ''

    def _copy(self, source: Session, table: Table, pace: Pace) -> tuple[int, int]:
        statement = f'COPY {table.root or table.name} {self._columns(table)} FROM STDIN'
        if table.oid in self._of_extensions:
            statement = f'DELETE FROM ONLY {table.name}; {statement}'
        elif not source.value('SELECT pg_relation_size(%s::oid)', table.oid):
            # A missing file also has the size 0, but cannot be read.
            return checksum(source, table.name)
        elif not table.root:
            statement = f'TRUNCATE ONLY {table.name}; {statement} (FREEZE)'
        try:
            with self._staging.loader() as loader:
                return transfer(source, f'{table.name} {self._columns(table)}', loader, statement, pace)
        except Error as error:
            raise Failure(f'the rows of {table.name} could not be copied: {describe(error)}') from None
