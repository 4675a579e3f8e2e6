"""Copies a database from one snapshot. The data passes through pipes, so the import service needs no disk."""
import contextlib
import os
import re
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from catalog import Table
from settings import NAME, Database, Failure, in_parallel
from sql import Server, Session, quote

JOBS = min(4, max(2, os.cpu_count() or 2))
# A table of this size has a pipe of its own.
LARGE = 16 << 20
# The commit that records the end of the copy makes all earlier commits durable.
OPTIONS = '-c synchronous_commit=off -c lock_timeout=0'
# The pg_dump of PostgreSQL 18.6 takes the column versions of newer minor releases for options, which its server rejects.
COLUMN_VERSION = re.compile(rb'^ALTER (?:FOREIGN )?TABLE ONLY .* ALTER COLUMN .* SET \(pg_attver=[^,)]*\);$', re.MULTILINE)
OWN_OBJECTS = f"""
    SELECT tableoid, oid FROM pg_event_trigger WHERE evtname IN ('{NAME}_ddl', '{NAME}_drop')
    UNION ALL SELECT tableoid, oid FROM pg_publication WHERE pubname = '{NAME}'
    UNION ALL SELECT r.tableoid, r.oid FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE pubname = '{NAME}'"""

Command = tuple[Server, list[str | bytes]]


def recreate(cluster: Session, database: Database) -> None:
    name = quote(database.name)
    cluster.run(f'DROP DATABASE IF EXISTS {name} WITH (FORCE)')
    cluster.run(f'CREATE DATABASE {name} OWNER {quote(database.owner)} {database.options} CONNECTION LIMIT 0')
    cluster.run(f'REVOKE ALL ON DATABASE {name} FROM PUBLIC')


class Copy:
    """check() is called while programs run, and ends the copy by raising an exception."""

    def __init__(self, source: Server, cluster: Server, database: Database, check: Callable[[], None]) -> None:
        self._source, self._cluster, self._database, self._check = source, cluster, database, check

    def run(self, reader: Session, tables: list[Table], report: Callable[[str], None]) -> None:
        snapshot = reader.value('SELECT pg_export_snapshot()')
        dump: list[str | bytes] = ['pg_dump', f'--snapshot={snapshot}', f'--exclude-schema={NAME}', '--no-subscriptions', '--no-sync']
        psql: list[str | bytes] = ['psql', '-Xq', '--set=ON_ERROR_STOP=1', '--set=VERBOSITY=terse']
        large = [table for table in tables if table.size >= LARGE and table.streamed][:1000]

        def rows(table: Table | None) -> None:
            if table is None:
                others = [f'--exclude-table-data={table.name}'.encode(reader.codec) for table in large]
                return self._pipe((self._source, [*dump, '--data-only', *others]), (self._cluster, psql))
            form = 'binary' if table.binary else 'text'
            begin = ['-c', 'BEGIN ISOLATION LEVEL REPEATABLE READ', '-c', f'SET TRANSACTION SNAPSHOT {reader.literal(snapshot)}']
            read = f'COPY {table.with_columns} TO STDOUT (FORMAT {form})'.encode(reader.codec)
            write = f'TRUNCATE ONLY {table.name}; COPY {table.with_columns} FROM STDIN (FORMAT {form}, FREEZE)'.encode(reader.codec)
            self._pipe((self._source, [*psql, *begin, '-c', read]), (self._cluster, [*psql, '-c', write]))

        with tempfile.TemporaryDirectory() as directory:
            archive, entries, script = (Path(directory, name) for name in ('schema', 'entries', 'script'))
            restore: list[str | bytes] = ['pg_restore', '--no-tablespaces', str(archive)]
            report('creating the schema')
            self._pipe((self._source, [*dump, '-Fc', '--section=pre-data', '--section=post-data', '--no-blobs', f'--file={archive}']))
            lines = subprocess.check_output([*restore, '--list']).splitlines(keepends=True)
            own = {tuple(b'%d' % oid for oid in row) for row in reader.run(OWN_OBJECTS)}
            entries.write_bytes(b''.join(line for line in lines if tuple(line.split()[1:3]) not in own))
            restore.append(f'--use-list={entries}')
            script.write_bytes(COLUMN_VERSION.sub(b'', subprocess.check_output([*restore, '--section=pre-data', '--file=-'])))
            self._pipe((self._cluster, [*psql, f'--file={script}']))
            report('copying the rows')
            in_parallel(rows, [None, *large], JOBS)
            report('building indexes and constraints')
            self._pipe((self._cluster, [*restore, '--section=post-data', '--exit-on-error', f'--jobs={JOBS}']))

    def analyze(self) -> None:
        self._pipe((self._cluster, ['vacuumdb', '--analyze-only', f'--jobs={JOBS}']))

    def _pipe(self, *commands: Command) -> None:
        self._check()
        with tempfile.TemporaryFile() as errors, contextlib.ExitStack() as cleanup:
            processes: list[subprocess.Popen[bytes]] = []
            for server, arguments in commands:
                connection, environment = server.client(self._database, OPTIONS)
                previous = processes[-1].stdout if processes else None
                output = subprocess.PIPE if len(processes) + 1 < len(commands) else subprocess.DEVNULL
                processes.append(cleanup.enter_context(subprocess.Popen(
                    [*arguments, connection], env=environment, stdin=previous or subprocess.DEVNULL, stdout=output, stderr=errors,
                    pipesize=1 << 20,
                )))
                cleanup.callback(processes[-1].kill)
                if previous:
                    previous.close()
            for process in processes:
                while process.poll() is None:
                    self._check()
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        process.wait(0.5)
            if any(process.returncode for process in processes):
                errors.seek(0)
                lines = [line for line in errors.read().decode(errors='replace').splitlines() if re.search('error|ERROR|FATAL', line)]
                raise Failure(' '.join(lines[:3]) or f'a program exited with code {[process.returncode for process in processes]}')
