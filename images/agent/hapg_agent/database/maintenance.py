"""Validates the constraints, fills the materialized views, checks the indexes and collects statistics."""
import functools
from collections.abc import Callable

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import in_parallel
from hapg_agent.copying.catalog import MATERIALIZED_VIEWS, RELATIONS, not_of_extension
from hapg_agent.copying.rows import JOBS
from hapg_agent.database import catalog_flags, dependencies
from hapg_agent.database.dependencies import PG_CLASS
from hapg_agent.database.differences import Differences
from hapg_agent.database.owners import Owners
from hapg_agent.database.script import Entry
from hapg_agent.database.staging import DENIED, Staging

CONSTRAINTS = """
    SELECT format('ALTER %%s %%s VALIDATE CONSTRAINT %%I;', replace(type, 'type', 'domain'), identity, conname), k.tableoid, oid, class, id
    FROM pg_constraint k, greatest(conrelid, contypid) id,
        CAST(CASE conrelid WHEN 0 THEN 'pg_type' ELSE 'pg_class' END::regclass AS oid) class, pg_identify_object(class, id, 0)
    WHERE oid = ANY (%s::oid[]) ORDER BY oid"""
# amcheck supports only B-trees in all versions.
INDEXES = """
    SELECT c.oid, c.oid::regclass::text FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am a ON a.oid = relam
    WHERE indrelid = %s::regclass AND relkind = 'i' AND amname = 'btree'"""
TABLES = f"SELECT oid::regclass::text, oid FROM ({RELATIONS}) c WHERE relkind IN ('r', 'p', 'm')"
# PostgreSQL cannot validate a domain that is the element of an array column.
UNSUPPORTED = '0A000'

# The arguments of Differences.add.
Problem = tuple[str, str, Error, str, bool]


class Maintenance:
    def __init__(self, source: Session, staging: Staging, checks: list[int], differences: Differences) -> None:
        self._source, self._staging, self._differences, self._admin = source, staging, differences, staging.admin
        invalid = self._admin.column('SELECT oid FROM pg_constraint WHERE NOT convalidated')
        self._copies = {statement: oid for statement, _, oid, *_ in self._admin.run(CONSTRAINTS, invalid)}
        self._constraints = [row for row in source.run(CONSTRAINTS, checks) if row[0] in self._copies]
        present = dict(self._admin.run(TABLES))
        self._tables = {name: oid for name, oid in source.run(TABLES) if name in present}

    def start(self, postponed: list[Entry]) -> None:
        """Does what the loader can do without access to the rows, and leaves the rest to the owners."""
        run = functools.partial(self._staging.attempt, self._staging.with_path)
        self._constraints = [row for row in self._constraints if run(row[0])]
        later = {dependencies.tables_of(self._source, entry)[0][1] for entry in postponed}.union(self._source.column(f"""
            {dependencies.RELATIONS_WITH_CODE}
            UNION SELECT oid FROM pg_class c WHERE relkind = 'm' OR NOT {not_of_extension('pg_class', 'c.oid')}"""))
        names = [name for name, oid in self._tables.items() if oid not in later]
        for name, problems in zip(names, in_parallel(functools.partial(self._check, run), names, JOBS)):
            if not problems:
                del self._tables[name]

    def refresh(self, owners: Owners) -> None:
        """A function can hide that one view reads another one, so the order may need several rounds."""
        pending = [view for view in self._source.column(MATERIALIZED_VIEWS) if view in self._tables]
        errors: dict[str, Error | None] = {}
        while pending:
            errors |= {view: owners.run((PG_CLASS, self._tables[view]), f'REFRESH MATERIALIZED VIEW {view}') for view in pending}
            waiting = [view for view, error in errors.items() if error and error.pgcode == '55000']
            pending = waiting if waiting != pending else []
        for view, error in errors.items():
            if error:
                self._differences.add(f'materialized view {view}', 'is not populated', error, f'REFRESH MATERIALIZED VIEW {view};')

    def complete(self, owners: Owners) -> None:
        for statement, catalog, oid, owner_catalog, owner_oid in self._constraints:
            subjects = [(owner_catalog, owner_oid), *dependencies.other_tables(self._source, (catalog, oid))]
            error = owners.transact(subjects, self._staging.with_path, statement, '')
            if error and error.pgcode in (DENIED, UNSUPPORTED):
                # The check cannot run. The original is valid, and has the same rows.
                catalog_flags.set_validated(self._admin, [self._copies[statement]], True)
            elif error:
                self._differences.not_valid((catalog, oid), error, statement)
        for name, oid in self._tables.items():
            for problem in self._check(functools.partial(owners.run, (PG_CLASS, oid)), name):
                self._differences.add(*problem)

    def _check(self, run: Callable[[str], Error | None], table: str) -> list[Problem]:
        problems = []
        for oid, index in self._admin.run(INDEXES, table):
            if error := run(f"SELECT {self._staging.tools}.check_index('{oid}')"):
                text = 'fails amcheck' if error.pgcode.startswith('XX') else 'could not be checked with amcheck'
                problems.append((f'index {index}', text, error, f'REINDEX INDEX {index};', False))
        if error := run(f'ANALYZE {table}'):
            problems.append((f'table {table}', 'has no planner statistics', error, f'ANALYZE {table};', True))
        return problems
