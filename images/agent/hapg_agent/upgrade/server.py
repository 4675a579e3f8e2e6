"""The isolated servers of both versions, and pg_upgrade between them."""
import os
from pathlib import Path

from hapg_agent.common.disk import files
from hapg_agent.common.server import IsolatedServer
from hapg_agent.common.system import Failure, run, tail
from hapg_agent.storage import installation
from hapg_agent.storage.directory import DATA
from hapg_agent.upgrade import sql
from hapg_agent.upgrade.settings import Settings

# No worker may modify a table, because the replicas would not receive the change. An empty archive command retains the WAL.
SETTINGS = [
    'ssl=off', 'max_worker_processes=0', 'archive_command=', 'shared_buffers=128MB', 'huge_pages=off', 'jit=off', 'log_statement=none',
    'log_connections=off', 'log_disconnections=off', 'max_slot_wal_keep_size=-1',
]


class Server(IsolatedServer):
    endpoint: sql.Connector

    def __init__(self, version: int, root: Path, data: Path, superuser: str, configuration: dict[str, str]) -> None:
        super().__init__(version, data, superuser, configuration, installation.programs(version, root))
        self.endpoint = sql.connector(self.endpoint, version)
        self.settings += SETTINGS
        self.options = ' '.join(f'-c {setting}' for setting in self.settings)

    def create(self, like: dict[str, str]) -> None:
        """Runs initdb with the settings that must match a control file. pg_upgrade transfers the locale."""
        self.initialize('--data-checksums', f"--wal-segsize={int(like['Bytes per WAL segment']) >> 20}")
        if like['Data page checksum version'] == '0':
            run(self.programs / 'pg_checksums', '--disable', '--no-sync', self.data)

    def upgrade_to(self, new: 'Server') -> None:
        """Runs pg_upgrade in link mode. The caller must flush the result to disk."""
        try:
            run(
                new.programs / 'pg_upgrade', '--link', '--no-sync', f'--jobs={min(os.cpu_count() or 1, 4)}', '--username', self.superuser,
                '--socketdir', self.directory, '--old-bindir', self.programs, '--old-datadir', self.data, '--old-options', self.options,
                '--new-bindir', new.programs, '--new-datadir', new.data, '--new-options', new.options,
                environment={'PGOPTIONS': self.endpoint.environment['PGOPTIONS']},
            )
        except Failure as failure:
            summary = str(failure).partition('Consult the last few lines')[0].rstrip()
            raise Failure(f"pg_upgrade failed: {summary} {reports(new.data / 'pg_upgrade_output.d')}") from None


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
