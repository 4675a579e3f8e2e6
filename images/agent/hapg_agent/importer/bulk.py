"""Copies a database from one snapshot. The data passes through pipes, so the import service needs no disk."""
import contextlib
import re
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import BinaryIO

from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import quote
from hapg_agent.common.system import Failure, describe, in_parallel
from hapg_agent.copying import foreign_keys, inherited_columns
from hapg_agent.copying.catalog import Table
from hapg_agent.copying.column_order import ColumnOrder
from hapg_agent.copying.rows import JOBS, fill, transfer
from hapg_agent.copying.sessions import as_option
from hapg_agent.importer.settings import NAME, Database
from hapg_agent.importer.sql import Server

# A table of this size has a pipe of its own.
LARGE = 16 << 20
# The commit that records the end of the copy makes all earlier commits durable.
SETTINGS = {'synchronous_commit': 'off', 'lock_timeout': '0'}
OPTIONS = ''.join(as_option(name, value) for name, value in SETTINGS.items())
# The pg_dump of PostgreSQL 18.6 takes the column versions of newer minor releases for options, which its server rejects.
COLUMN_VERSION = re.compile(rb'^ALTER (?:FOREIGN )?TABLE ONLY .* ALTER COLUMN .* SET \(pg_attver=[^,)]*\);$', re.MULTILINE)
ERROR_LINE = re.compile('(error|ERROR|FATAL|STATEMENT|Command was):')
OWN_OBJECTS = f"""
    SELECT tableoid, oid FROM pg_event_trigger WHERE evtname ~ '^{NAME}_'
    UNION ALL SELECT tableoid, oid FROM pg_publication WHERE pubname = '{NAME}'
    UNION ALL SELECT r.tableoid, r.oid FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE pubname = '{NAME}'"""
HINTS = {
    '(function|operator|relation|type|dictionary).* does not exist':
        'If a function uses an unqualified name, run ALTER FUNCTION ... SET search_path at the source',
    'IMMUTABLE|not immutable': "A dump omits changes to an extension's functions. At the source, use a custom IMMUTABLE wrapper",
    'refreshed: permission denied': "Grant that privilege at the source to the role that will own the view",
}

Command = tuple[Server, list[str | bytes]]


def with_hint(error: str) -> str:
    return '. '.join([error, *(hint for pattern, hint in HINTS.items() if re.search(pattern, error))])


def recreate(cluster: Session, database: Database) -> None:
    name = quote(database.name)
    cluster.run(f'DROP DATABASE IF EXISTS {name} WITH (FORCE)')
    cluster.run(f'CREATE DATABASE {name} OWNER {quote(database.owner)} {database.options} CONNECTION LIMIT 0')
    cluster.run(f'REVOKE ALL ON DATABASE {name} FROM PUBLIC')


class Archive:
    """A dump of the schema, whose entries are restored in groups."""

    def __init__(self, directory: Path, order: ColumnOrder, codec: str) -> None:
        self.path, self._order, self._codec = directory / 'schema', order, codec
        self.entries: list[bytes] = []

    def read(self, without: list[tuple[int, int]]) -> None:
        omitted = {(b'%d' % catalog, b'%d' % oid) for catalog, oid in without}
        lines = subprocess.check_output(['pg_restore', '--list', self.path]).splitlines(keepends=True)
        self.entries = [line for line in lines if tuple(line.split()[1:3]) not in omitted]

    def take(self, pattern: bytes) -> list[bytes]:
        matches = re.compile(rb'\d+; \d+ \d+ ' + pattern).match
        taken, self.entries = list(filter(matches, self.entries)), [entry for entry in self.entries if not matches(entry)]
        return taken

    def restore(self, entries: list[bytes]) -> list[str]:
        (listing := self.path.with_suffix('.list')).write_bytes(b''.join(entries))
        return ['pg_restore', '--no-tablespaces', f'--use-list={listing}', str(self.path)]

    def script(self, entries: list[bytes], *options: str) -> str:
        """Returns an argument for psql."""
        text = subprocess.check_output([*self.restore(entries), *options, '--file=-'])
        decoded = text.decode(self._codec, 'surrogateescape')
        if (ordered := self._order.keep(decoded)) != decoded:
            text = ordered.encode(self._codec, 'surrogateescape')
        (script := self.path.with_suffix('.sql')).write_bytes(COLUMN_VERSION.sub(b'', text))
        return f'--file={script}'


class Copy:
    """check() is called while programs run, and ends the copy by raising an exception."""

    def __init__(self, source: Server, cluster: Server, database: Database, check: Callable[[Database], None]) -> None:
        self._source, self._cluster, self._database, self._check = source, cluster, database, check

    def run(self, reader: Session, tables: list[Table] | None, report: Callable[[str], None]) -> list[str]:
        """Without tables, copies only the schema. Returns warnings."""
        snapshot = reader.value('SELECT pg_export_snapshot()')
        dump: list[str | bytes] = ['pg_dump', f'--snapshot={snapshot}', f'--exclude-schema={NAME}', '--no-subscriptions', '--no-sync']
        psql: list[str | bytes] = ['psql', '-Xq', '--set=ON_ERROR_STOP=1', '--set=VERBOSITY=terse', '--echo-errors']
        large = [table for table in tables or [] if table.size >= LARGE and table.streamed and not table.root][:1000]

        def rows(table: Table | None) -> None:
            if table is None:
                others = [f'--exclude-table-data={table.name}'.encode(reader.codec) for table in large]
                self._pipe((self._source, [*dump, '--data-only', *others]), (self._cluster, psql))
                return
            form = 'binary' if table.binary else 'text'
            begin = ['-c', 'BEGIN ISOLATION LEVEL REPEATABLE READ', '-c', f'SET TRANSACTION SNAPSHOT {reader.literal(snapshot)}']
            read = f'COPY {table.with_columns} TO STDOUT (FORMAT {form})'.encode(reader.codec)
            command: Command = self._source, [*psql, *begin, '-c', read]
            with self._cluster.connect(self._database) as writer:
                writer.adopt(self._cluster.defaults(self._database) | SETTINGS)
                try:
                    transfer(lambda file: self._pipe(command, last_output=file), writer, fill(table, form))
                except Error as error:
                    raise Failure(with_hint(f'the rows of {table.name} could not be copied: {describe(error)}')) from None

        with tempfile.TemporaryDirectory() as directory:
            archive = Archive(Path(directory), ColumnOrder(reader, self._cluster.version), reader.codec)
            report('creating the schema')
            schema = ['-Fc', '--section=pre-data', '--section=post-data', '--no-blobs', f'--file={archive.path}']
            self._pipe((self._source, [*dump, *schema, *['--lock-wait-timeout=60s'] * (tables is None)]))
            archive.read(without=reader.run(OWN_OBJECTS))
            # These would expose the members' secrets.
            files = archive.take(rb'ACL pg_catalog FUNCTION (pg_read_\w*file|pg_ls_dir|pg_stat_file|lo_import|lo_export)\(')
            # The default version of an extension can lack functions of the source's version.
            privileges = archive.take(rb'ACL \S+ FUNCTION ')
            # Only a superuser can own these.
            unowned = archive.take(rb'((COMMENT|SECURITY LABEL) - )?EVENT TRIGGER ')
            self._pipe((self._cluster, [*psql, archive.script(archive.entries, '--section=pre-data')]))
            self._adjust(inherited_columns.trim, reader)
            missing = self._pipe((self._cluster, ['psql', '-Xq', '--set=VERBOSITY=verbose', archive.script(privileges)]))
            if unexpected := [error for error in missing if ' 42883: ' not in error]:
                raise Failure(unexpected[0])
            report('copying the rows')
            if tables is None:
                archive.take(b'MATERIALIZED VIEW DATA ')
            else:
                in_parallel(rows, [None, *large], JOBS)
            report('building indexes and constraints')
            self._pipe((self._cluster, [*archive.restore(archive.entries), '--section=post-data', '--exit-on-error', f'--jobs={JOBS}']))
            self._adjust(foreign_keys.rename, reader)
            self._pipe((self._cluster, [*psql, archive.script(unowned, '--no-owner')]))
        reasons = [error.split(' 42883: ')[1] for error in missing] + ["it gives access to the server's files"] * bool(files)
        return [f'A privilege on a function in {self._database.name} was not copied: {reason}.' for reason in reasons]

    def analyze(self) -> None:
        self._pipe((self._cluster, ['vacuumdb', '--analyze-only', f'--jobs={JOBS}']))

    def _adjust(self, step: Callable[[Session, Session], None], reader: Session) -> None:
        with self._cluster.connect(self._database) as writer:
            writer.adopt(SETTINGS)
            step(reader, writer)

    def _pipe(self, *commands: Command, last_output: BinaryIO | int = subprocess.DEVNULL) -> list[str]:
        """Returns the errors after which the programs continued."""
        self._check(self._database)
        with tempfile.TemporaryFile() as errors, contextlib.ExitStack() as cleanup:
            processes: list[subprocess.Popen[bytes]] = []
            for server, arguments in commands:
                connection, environment = server.client(self._database, OPTIONS)
                previous = processes[-1].stdout if processes else None
                output = subprocess.PIPE if len(processes) + 1 < len(commands) else last_output
                processes.append(cleanup.enter_context(subprocess.Popen(
                    [*arguments, connection], env=environment, stdin=previous or subprocess.DEVNULL, stdout=output, stderr=errors,
                    pipesize=1 << 20,
                )))
                cleanup.callback(processes[-1].kill)
                if previous:
                    previous.close()
            for process in processes:
                while process.poll() is None:
                    self._check(self._database)
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        process.wait(0.5)
            errors.seek(0)
            lines = [line for line in errors.read().decode(errors='replace').splitlines() if ERROR_LINE.search(line)]
        if any(process.returncode for process in processes):
            text = ' '.join(lines[:3]) or f'the programs exited with the codes {[process.returncode for process in processes]}'
            raise Failure(with_hint(text[:1000].rstrip(';')))
        return lines
