"""Restores the schemas in a temporary server, with the code that makes the real copy."""
import contextlib
import copy
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import bulk
import catalog
import fence
import ownership
import parameters
import roles
import sql
from findings import Findings
from settings import Database, Failure, Settings, describe, wait_until
from sql import Server, quote

COPIED = ['shared_preload_libraries', 'max_locks_per_transaction']
OPTIONS = {
    'listen_addresses': '', 'fsync': 'off', 'full_page_writes': 'off', 'autovacuum': 'off', 'shared_buffers': '32MB',
    'min_wal_size': '2MB', 'max_wal_size': '64MB', 'max_worker_processes': '0',
}


def check(settings: Settings, source: Server, found: Findings) -> None:
    with server(settings, source) as target:
        for database in settings.databases:
            try:
                found.notes += restore(settings, source, target, database, ownership.replaced(found.superusers, settings, database))
            except (Failure, sql.Error) as error:
                if 'No space left on device' in str(error):
                    found.notes.append(f'The schema of {database.name} is too large for a trial restore, so the copy may fail later.')
                else:
                    found.obstacles.append(f'The trial restore of the schema of {database.name} failed: {describe(error)}.')


@contextlib.contextmanager
def server(settings: Settings, source: Server) -> Iterator[Server]:
    with tempfile.TemporaryDirectory(dir='/var/tmp') as directory, (log := Path(directory, 'log')).open('w') as output:
        data, user = f'{directory}/data', settings.superuser
        initdb = ['initdb', '--no-sync', '--auth=trust', '--locale=C.UTF-8', '--wal-segsize=1', f'--username={user}', data]
        if subprocess.call(initdb, stdout=subprocess.DEVNULL, stderr=output):
            raise Failure(f'the server for the trial restore could not be created: {log.read_text()[-500:]}')
        # Extensions may need their libraries and their own parameters.
        needed = {name: value for name, value in settings.parameters.items() if '.' in name or name in COPIED}
        options = [f'--{name}={value}' for name, value in (needed | OPTIONS).items()]
        with subprocess.Popen(['postgres', '-D', data, '-k', directory, *options], stdout=output, stderr=output) as process:
            try:
                wait_until(lambda: process.poll() is not None or not subprocess.call(['pg_isready', '-q', '-h', directory]), 120)
                if process.poll() is not None:
                    raise Failure(f'the server for the trial restore did not start: {log.read_text()[-500:]}')
                started = Server(False, 'template1', host=directory, user=user, password='')
                with source.connect() as origin, started.connect() as session:
                    names = {*origin.column("SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_'"), *(d.owner for d in settings.databases)}
                    for name in names - {user}:
                        session.run(f'CREATE ROLE {quote(name)}')
                    roles.Copy(origin, session, settings, []).roles()
                yield started
            finally:
                process.send_signal(signal.SIGQUIT)


def restore(settings: Settings, source: Server, target: Server, database: Database, owners: list[str]) -> list[str]:
    """Returns notes."""
    with target.connect() as session, source.connect() as origin:
        bulk.recreate(session, database)
        try:
            roles.Copy(origin, session, settings, []).access(database, fence.read_access(origin, database))
            values, notes = parameters.copy(source, target, settings, database)
            source = copy.copy(source)
            source.defaults = target.defaults = lambda _: values
            with source.connect(database) as reader, target.connect(database) as writer:
                reader.begin_snapshot()
                notes += bulk.Copy(source, target, database, lambda _: None).run(reader, None, lambda _: None)
                ownership.transfer(writer, owners, database)
                for view in reader.column(catalog.MATERIALIZED_VIEWS):
                    refresh(writer, view)
            return notes
        finally:
            session.run(f'DROP DATABASE {quote(database.name)} WITH (FORCE)')


def refresh(session: sql.Session, view: str) -> None:
    """Only missing objects and privileges count, because empty tables can explain other errors."""
    try:
        session.run(f"SET LOCAL statement_timeout = '5s'; SET LOCAL row_security = on; REFRESH MATERIALIZED VIEW {view}")
    except sql.Error as error:
        if (error.pgcode or '42').startswith('42'):
            raise Failure(bulk.with_hint(f'{view} cannot be refreshed: {describe(error)}')) from error
