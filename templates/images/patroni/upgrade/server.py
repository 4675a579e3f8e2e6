"""PostgreSQL servers that only this program can connect to, and pg_upgrade between two of them."""
import contextlib
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

import installation
import sql
from settings import DATA, Settings
from system import Failure, files, remove, run, tail

PORT = '50432'
CHECKPOINT = 'Latest checkpoint location'
STATE = 'Database cluster state'
SYSTEM_ID = 'Database system identifier'

# No worker may modify a table, because the replicas would not receive the change. An empty archive command retains the WAL.
ISOLATION = [
    'listen_addresses=', 'ssl=off', 'autovacuum=off', 'max_worker_processes=0', 'max_logical_replication_workers=0',
    'archive_command=', 'synchronous_standby_names=', 'shared_buffers=128MB', 'huge_pages=off', 'jit=off', 'logging_collector=off',
    'log_destination=stderr', 'log_statement=none', 'log_connections=off', 'log_disconnections=off', 'max_slot_wal_keep_size=-1',
]


class Server:
    def __init__(self, version: int, root: Path, data: Path, superuser: str, configuration: dict[str, str]) -> None:
        self.programs = installation.programs(version, root)
        self.data = data
        self._superuser = superuser
        self._directory = Path(tempfile.mkdtemp())
        self.endpoint = sql.Endpoint(host=str(self._directory), port=PORT, user=superuser, options=sql.options(version))
        escaped = {name: str(value).replace('\\', '\\\\').replace("'", "''") for name, value in configuration.items()}
        (self._directory / 'conf').write_text(''.join(f"{name} = '{value}'\n" for name, value in escaped.items()))
        (self._directory / 'hba').write_text('local all all trust\n')
        own = [f'config_file={self._directory}/conf', f'hba_file={self._directory}/hba', f'data_directory={data}']
        self.options = ' '.join(f'-c {option}' for option in ISOLATION + own + (['event_triggers=off'] if version >= 17 else []))

    def control(self) -> dict[str, str]:
        lines = run(self.programs / 'pg_controldata', self.data, environment={'LC_ALL': 'C'}).splitlines()
        return {name: value.strip() for name, _, value in (line.partition(':') for line in lines)}

    def create(self, like: dict[str, str]) -> None:
        """Runs initdb with the settings that must match a control file. pg_upgrade transfers the locale."""
        remove(self.data)
        segment = int(like['Bytes per WAL segment']) >> 20
        run(
            self.programs / 'initdb', '--pgdata', self.data, '--username', self._superuser, '--encoding=UTF8', '--locale=C.UTF-8',
            '--auth=reject', '--no-sync', '--data-checksums', f'--wal-segsize={segment}',
        )
        if like['Data page checksum version'] == '0':
            run(self.programs / 'pg_checksums', '--disable', '--no-sync', self.data)

    @contextlib.contextmanager
    def running(self, options: str = '') -> Iterator[sql.Endpoint]:
        log = self._directory / 'log'
        control = [str(self.programs / 'pg_ctl'), f'--pgdata={self.data}', '--timeout=600']
        try:
            run(*control, '--log', log, '--options', f'{self.options} -k {self._directory} -p {PORT} {options}', 'start')
        except Failure:
            raise Failure(f"PostgreSQL {self.programs.parent.name} did not start: {tail(log.read_text(errors='replace'), 4)}") from None
        try:
            yield self.endpoint
        finally:
            run(*control, 'stop')

    def upgrade_to(self, new: 'Server') -> None:
        """Runs pg_upgrade in link mode. The caller must flush the result to disk."""
        try:
            run(
                new.programs / 'pg_upgrade', '--link', '--no-sync', f'--jobs={min(os.cpu_count() or 1, 4)}', '--username', self._superuser,
                '--socketdir', self._directory, '--old-bindir', self.programs, '--old-datadir', self.data, '--old-options', self.options,
                '--new-bindir', new.programs, '--new-datadir', new.data, '--new-options', new.options,
                environment={'PGOPTIONS': self.endpoint.environment['PGOPTIONS']},
            )
        except Failure as failure:
            summary = str(failure).partition('Consult the last few lines')[0].rstrip()
            raise Failure(f"{summary} {reports(new.data / 'pg_upgrade_output.d')}") from None


def reports(directory: Path) -> str:
    """Extracts the objects and errors from the files that a message of pg_upgrade refers to."""
    lines = [
        line
        for file in files(directory) if file.suffix in ('.txt', '.log') and file.name != 'pg_upgrade_internal.log'
        for line in file.read_text(errors='replace').splitlines() if 'is shutting down' not in line
        if file.suffix == '.txt' or any(word in line for word in ('error:', 'FATAL:', 'from TOC entry', 'configuration parameter'))
    ]
    return tail('\n'.join(lines), 20)


def old_server(settings: Settings, directory: Path, data: Path = DATA) -> Server:
    installation.activate(directory / 'programs')
    return Server(settings.old_version, directory / 'programs', data, settings.superuser, {'include': f'{DATA}/postgresql.conf'})


def new_server(settings: Settings, directory: Path) -> Server:
    parameters = {**settings.new_configuration['postgresql']['parameters'], 'archive_mode': 'off'}
    return Server(settings.new_version, Path('/'), directory / 'new', settings.superuser, parameters)
