"""Copies and compares the rows of all tables, including the stored values of generated columns."""
import collections
import dataclasses
import os
from collections.abc import Callable

from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import Endpoint, quote
from hapg_agent.common.system import in_parallel
from hapg_agent.copying import catalog, checksums, rows
from hapg_agent.copying.catalog import Table
from hapg_agent.database import catalog_flags
from hapg_agent.database.dependencies import PG_CLASS
from hapg_agent.database.differences import Differences
from hapg_agent.database.pace import Pace
from hapg_agent.database.source import connect
from hapg_agent.database.staging import Staging, tolerate

NOT_NULL_VIOLATION = '23502'


def sender(source: Session, query: str) -> rows.Sender:
    """The private server writes to the pipe, which avoids a call into Python for each row."""
    return lambda file: source.run(f"COPY ({query}) TO '/proc/{os.getpid()}/fd/{file.fileno()}'")


def total(session: Session, tables: list[Table], read: Callable[[Session, Table], tuple[int, ...]]) -> list[int]:
    parts = []
    for table in tables:
        with catalog_flags.without_expressions(session, table.name):
            parts.append(read(session, table))
    return [sum(values) for values in zip(*parts)]


class Tables:
    def __init__(self, source: Session, endpoint: Endpoint, staging: Staging, pace: Pace, differences: Differences) -> None:
        self._source, self._endpoint, self._staging, self._pace, self._differences = source, endpoint, staging, pace, differences
        self._of_extensions = source.column('SELECT unnest(extconfig) FROM pg_extension')
        self._tables = catalog.tables(source)
        # Rows of a table that is partitioned by the hash of an enum move to other partitions, so they are loaded through the root.
        self.roots = sorted({table.root for table in self._tables if table.root})
        self._groups: dict[str, list[Table]] = collections.defaultdict(list)
        self._failed: list[tuple[str, Table]] = []
        self._relaxed: set[tuple[str, str]] = set()
        self._finished = 0

    @property
    def progress(self) -> str:
        return f'{self._finished} of {len(self._tables)} tables'

    def copy(self) -> None:
        present = {table.name: table.root for table in catalog.tables(self._staging.admin)}
        for table in (table for table in self._tables if table.name in present):
            columns = sorted(table.columns + table.generated)
            self._groups[present[table.name] or table.name].append(
                dataclasses.replace(table, columns=columns, generated=[], condition='', root=None))
        # No user's code runs while these are loaded.
        plain = {name: tables[0] for name, tables in self._groups.items() if name == tables[0].name}
        pending = iter(list(plain.items()))

        def work(_: int) -> None:
            with connect(self._endpoint) as source:
                try:
                    for name, table in pending:
                        statement = rows.fill(table)
                        if table.oid in self._of_extensions:
                            statement = f'DELETE FROM ONLY {name}; COPY {table.with_columns} FROM STDIN'
                        while (error := self._copy(source, table, statement)) and self._allow_null(name, error):
                            pass
                        if error:
                            self._failed.append((name, table))
                finally:
                    # After an error, the other threads start no further table.
                    collections.deque(pending, 0)

        with catalog_flags.writable_generated_columns(self._staging.admin):
            with self._staging.loans.during(f'INSERT, DELETE, TRUNCATE ON {name}' for name in plain):
                in_parallel(work, range(rows.JOBS))
            for name in self._groups.keys() - plain.keys():
                self._failed += [(name, table) for table in self._groups[name] if self._copy_alone(name, table)]

    def copy_remaining(self) -> None:
        """A regclass value can name an index, which did not exist at the first attempt. That attempt was rolled back."""
        for name, table in self._failed:
            with catalog_flags.writable_generated_columns(self._staging.admin):
                if error := self._copy_alone(name, table):
                    self._differences.add(self._name(table), 'lacks its rows', error)
                    self._groups.pop(name, None)

    def compare(self) -> tuple[int, int]:
        """Returns the numbers of tables and rows."""
        admin = self._staging.admin
        filled = {view.name for view in catalog.tables(admin, 'm')}
        views = {view.name: [view] for view in catalog.tables(self._source, 'm') if view.name in filled}
        groups = self._groups | views
        expected, actual = in_parallel(
            lambda session: {name: total(session, tables, checksums.read) for name, tables in groups.items()}, [self._source, admin])
        for name in (name for name in groups if expected[name] != actual[name]):
            subject = self._name(groups[name][0])
            if name in views:
                self._differences.add(subject, 'has other rows, because it was refreshed', is_warning=True)
            elif expected[name][0] == actual[name][0] and self._has_equal_values(groups[name]):
                self._differences.add(subject, 'has values, such as xml, that PostgreSQL prints differently after a load', is_warning=True)
            else:
                self._differences.add(subject, f'has other rows (original: {expected[name][0]} rows; copy: {actual[name][0]} rows)')
        return len(self._groups), sum(actual[name][0] for name in self._groups)

    def _allow_null(self, table: str, error: Error) -> bool:
        """A column can contain NULL although its domain is NOT NULL. The comparison reports the changed domain."""
        if error.pgcode != NOT_NULL_VIOLATION or not error.diag.datatype_name:
            return False
        domain = f'{quote(error.diag.schema_name)}.{quote(error.diag.datatype_name)}'
        self._staging.admin.run(f'ALTER DOMAIN {domain} DROP NOT NULL')
        # The error names the outermost domain, which may inherit the constraint.
        is_new = (table, domain) not in self._relaxed
        self._relaxed.add((table, domain))
        return is_new

    def _name(self, table: Table) -> str:
        return self._differences.name((PG_CLASS, table.oid))

    def _has_equal_values(self, tables: list[Table]) -> bool:
        def read(session: Session, table: Table) -> tuple[int]:
            return checksums.normalized(session, table, table.columns, parser),

        with connect(self._endpoint) as parser, catalog_flags.without_domain_checks(parser):
            return not tables[0].binary and total(self._source, tables, read) == total(self._staging.admin, tables, read)

    def _copy_alone(self, name: str, table: Table) -> Error | None:
        with self._staging.loans.during([f'INSERT ON {name}']):
            statement = f'COPY {dataclasses.replace(table, name=name).with_columns} FROM STDIN'
            return self._copy(self._source, table, self._staging.with_path + statement)

    def _copy(self, source: Session, table: Table, statement: str) -> Error | None:
        if table.oid in self._of_extensions or source.value('SELECT pg_relation_size(%s::oid)', table.oid):
            with self._staging.loader() as loader, catalog_flags.without_expressions(source, table.name):
                try:
                    rows.transfer(sender(source, f"SELECT {', '.join(table.columns)} FROM {table.rows}"), loader, statement, self._pace)
                except Error as error:
                    return tolerate(loader, error)
        self._finished += 1
        return None
