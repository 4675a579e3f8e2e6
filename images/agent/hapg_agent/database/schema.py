"""Creates the objects of the copy. The loader owns them at first, but cannot read or change their rows."""
import contextlib
import dataclasses
import functools
import itertools
from collections.abc import Iterator

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import in_parallel
from hapg_agent.copying import foreign_keys, inherited_columns
from hapg_agent.copying.column_order import ColumnOrder
from hapg_agent.copying.rows import JOBS
from hapg_agent.database import dependencies
from hapg_agent.database.differences import Differences
from hapg_agent.database.live import STAGING
from hapg_agent.database.loans import RESTRICTED
from hapg_agent.database.owners import Owners
from hapg_agent.database.properties import LAST, PROPERTIES
from hapg_agent.database.resolution import Resolution
from hapg_agent.database.script import Entry
from hapg_agent.database.staging import Staging, attempt

FIRST = 'CREATE (DATABASE|SCHEMA|EXTENSION)'
PRIVILEGED = (
    'CREATE (ACCESS METHOD|CAST|FOREIGN DATA WRAPPER|OPERATOR|SERVER|TEXT SEARCH (PARSER|TEMPLATE)|TRANSFORM)'
    '|CREATE (OR REPLACE |TRUSTED )?PROCEDURAL LANGUAGE'
)
# These statements only parse their expressions. That runs no user's code, as long as the domains have no checks.
MAY_BE_PRIVILEGED = 'CREATE (FUNCTION|PROCEDURE|AGGREGATE|TYPE|(DEFAULT )?CONVERSION)'
READS_ROWS = 'CREATE (UNIQUE )?INDEX|ALTER (TABLE|INDEX)'
ROUTINES = "SELECT oid, 'EXECUTE ON ROUTINE ' || oid::regprocedure FROM pg_proc WHERE "
VALIDATORS = """
    SELECT format('ALTER FOREIGN DATA WRAPPER %I', fdwname), fdwvalidator::regproc FROM pg_foreign_data_wrapper WHERE fdwvalidator <> 0"""
# The child of a table could be a foreign table.
READABLE = f"""
    SELECT 'SELECT ON ' || oid::regclass FROM pg_class
    WHERE relowner = '{STAGING}'::regrole AND relkind IN ('r', 'p', 'v') AND NOT relhassubclass"""
UNIQUE_VIOLATION = '23505'
COLUMNS = """
    SELECT quote_ident(attname), format_type(atttypid, atttypmod), attnotnull FROM pg_attribute
    WHERE attrelid = %s::oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum"""
COMPUTED_KEYS = """
    SELECT format('ALTER TABLE ONLY %%s ATTACH PARTITION ', partrelid::regclass) FROM pg_partitioned_table
    WHERE partexprs IS NOT NULL AND pg_partition_root(partrelid)::text <> ALL (%s)"""


class Schema:
    def __init__(self, source: Session, staging: Staging, differences: Differences) -> None:
        self._source, self._staging, self._differences, self._admin = source, staging, differences, staging.admin
        self._resolution = Resolution(source, staging.settings.search_path, f'{staging.tools}.expect')
        # A SECURITY DEFINER function that the loader does not own would run the functions that it calls as its owner.
        self._restricted = dict(source.run(f"{ROUTINES} oid IN ({RESTRICTED}) OR (prosecdef AND prorettype <> 'trigger'::regtype)"))
        self._order = ColumnOrder(source, self._admin.major_version)
        self._indexes_with_code = {row[:2] for row in source.run(dependencies.INDEXES_WITH_CODE)}
        self._key_columns = dependencies.key_columns(source)
        self._attachments: list[Entry] = []
        # The entries that run after the tables have their owners.
        self.postponed: list[Entry] = []
        # The OIDs of the foreign keys that were created as NOT VALID.
        self.unchecked: list[int] = []
        # The entries whose objects exist.
        self.created: list[Entry] = []

    def create_tables(self, entries: list[Entry], roots: list[str]) -> None:
        """A partition with a computed key is attached after its rows have arrived, unless they are loaded through one of the roots."""
        public = dict(self._admin.run(f"{ROUTINES} has_function_privilege('public', oid, 'EXECUTE')"))
        self._staging.loans.withhold(set(self._restricted.values()).intersection(public.values()))
        computed = tuple(self._source.column(COMPUTED_KEYS, roots))
        self._attachments = [entry for entry in entries if entry.text.startswith(computed)]
        pending = [entry for entry in entries if not entry.text.startswith(computed) and self._try(entry)]
        # The function of a generated column may read a table that the dump creates later. All tables are still empty.
        while pending:
            with self._staging.loans.during(self._admin.column(READABLE)):
                remaining = [entry for entry in pending if self._try(entry)]
            if len(remaining) == len(pending):
                break
            pending = remaining
        for entry in pending:
            self._create(entry)
        inherited_columns.trim(self._source, self._admin)

    def create_indexes(self, entries: list[Entry]) -> None:
        """Also creates the constraints, triggers and policies. The checks of domains are last: see MAY_BE_PRIVILEGED."""
        def is_independent(entry: Entry) -> bool:
            # An entry with several statements could upgrade its lock, and deadlock with another one.
            return entry.starts('CREATE (UNIQUE )?INDEX') and len(entry.lines) == 1

        ordered = self._attachments + sorted(entries, key=lambda entry: entry.starts('ALTER DOMAIN'))
        for independent, group in itertools.groupby(ordered, is_independent):
            in_parallel(self._create, group, JOBS if independent else 1)
        # A postponed constraint may need a name that a partition's foreign key has taken.
        foreign_keys.rename(self._source, self._admin)

    @contextlib.contextmanager
    def completing(self, owners: Owners) -> Iterator[None]:
        """Runs the postponed entries. The indexes that would add their code to other statements are created after the block."""
        late = {(catalog, oid): name for catalog, oid, name in self._source.run(dependencies.INTRUSIVE_INDEXES)}

        def create(entries: list[Entry]) -> None:
            for entry in entries:
                subjects = dependencies.tables_of(self._source, entry)
                if error := self._resolution.run(entry, functools.partial(owners.transact, subjects)):
                    self._differences.failed(entry, error)

        def is_late(entry: Entry) -> bool:
            return entry.key in late or (entry.starts('ALTER INDEX') and entry.names[0] in late.values())

        create([entry for entry in self.postponed if not is_late(entry)])
        foreign_keys.rename(self._source, self._admin)
        yield
        create(list(filter(is_late, self.postponed)))

    def _try(self, entry: Entry) -> Error | None:
        if not entry.starts(f'{PROPERTIES}|{LAST}'):
            if entry.lines and not entry.starts(FIRST) and (error := self._run(entry)):
                return error
            self.created.append(entry)
        return None

    def _create(self, entry: Entry) -> None:
        if entry.key in self._indexes_with_code:
            self.postponed.append(entry)
        elif not (error := self._try(entry)):
            return
        elif entry.starts(READS_ROWS) and error.pgcode != UNIQUE_VIOLATION:
            self.postponed.append(entry)
        else:
            self._differences.failed(entry, error)
            if entry.starts('CREATE (UNLOGGED )?TABLE') and not self._create_plain_table(entry):
                self._differences.add(self._differences.name(entry.key), 'was created with only its columns, to hold its rows')
                self.created.append(entry)

    def _run(self, entry: Entry) -> Error | None:
        if entry.starts(PRIVILEGED):
            return self._as_superuser(entry)
        with self._staging.loans.during(self._key_columns[entry.key]) if entry.key in self._key_columns else contextlib.nullcontext():
            if not (error := self._as_loader(entry)):
                return None
        if entry.starts(MAY_BE_PRIVILEGED):
            return self._as_superuser(entry)
        if entry.starts('CREATE FOREIGN TABLE'):
            # A validator can reserve an option, such as the name of a file, for privileged roles.
            validators = self._admin.run(VALIDATORS)
            self._admin.run_all([f'{alter} NO VALIDATOR' for alter, _ in validators])
            error = self._as_loader(entry)
            self._admin.run_all([f'{alter} VALIDATOR {function}' for alter, function in validators])
        elif entry.key in self._key_columns and not self._as_loader(dataclasses.replace(entry, lines=[f'{entry.text[:-1]} NOT VALID'])):
            self.unchecked.append(entry.key[1])
            return None
        return error

    def _as_loader(self, entry: Entry) -> Error | None:
        """If a table cannot be created with its column order, the comparison reports that."""
        ordered = dataclasses.replace(entry, lines=[self._order.keep(entry.text)])
        if ordered.text != entry.text and not self._resolution.run(ordered, self._staging.attempt):
            return None
        return self._resolution.run(entry, self._staging.attempt)

    def _as_superuser(self, entry: Entry) -> Error | None:
        if error := self._resolution.run(entry, lambda *parts: attempt(self._admin, ''.join(parts) + f'; {entry.owner}')):
            return error
        if entry.starts('CREATE (FUNCTION|PROCEDURE)') and entry.key[1] in self._restricted:
            self._staging.loans.withhold({self._restricted[entry.key[1]]})
        elif entry.starts('CREATE SERVER'):
            self._staging.loans.lend(self._admin.column("SELECT format('USAGE ON FOREIGN SERVER %I', srvname) FROM pg_foreign_server"))
        return None

    def _create_plain_table(self, entry: Entry) -> Error | None:
        columns = ', '.join(
            f"{name} {kind if self._admin.value('SELECT to_regtype(%s)', kind) else 'text'}{' NOT NULL' * is_required}"
            for name, kind, is_required in self._source.run(COLUMNS, entry.key[1])
        )
        return self._staging.attempt(f'CREATE {self._differences.name(entry.key)} ({columns})')
