"""A PostgreSQL server that only this process can connect to. Restores, verifications, upgrades and imports use it."""
import contextlib
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from hapg_agent.common import disk, sql
from hapg_agent.common.system import Failure, run, tail, wait_until

CHECKPOINT = 'Latest checkpoint location'
STATE = 'Database cluster state'
SYSTEM_ID = 'Database system identifier'
ISOLATION = [
    'listen_addresses=', 'autovacuum=off', 'max_logical_replication_workers=0', 'synchronous_standby_names=', 'logging_collector=off',
    'log_destination=stderr',
]


def control(data: Path, programs: Path = Path()) -> dict[str, str]:
    lines = run(programs / 'pg_controldata', data, environment={'LC_ALL': 'C'}).splitlines()
    return {name: value.strip() for name, _, value in (line.partition(':') for line in lines)}


class IsolatedServer:
    def __init__(self, version: int, data: Path, superuser: str, configuration: dict[str, str], programs: Path = Path()) -> None:
        """The configuration replaces postgresql.conf. By default, the programs are looked up in PATH."""
        self.data, self.superuser, self.programs = data, superuser, programs
        self.directory = Path(tempfile.mkdtemp())
        self.log = self.directory / 'log'
        self.endpoint = sql.Endpoint(host=str(self.directory), port='5432', user=superuser, options=sql.options(version))
        self.process: subprocess.Popen[bytes] | None = None
        escaped = {name: str(value).replace('\\', '\\\\').replace("'", "''") for name, value in configuration.items()}
        files = {'config': ''.join(f"{name} = '{value}'\n" for name, value in escaped.items()), 'hba': 'local all all trust\n', 'ident': ''}
        for name, text in files.items():
            (self.directory / name).write_text(text)
        # These are passed on the command line, so they also override ALTER SYSTEM.
        self.settings = [*ISOLATION, *(f'{name}_file={self.directory / name}' for name in files), f'data_directory={data}']
        self.settings += ['event_triggers=off'] if version >= 17 else []

    def control(self) -> dict[str, str]:
        return control(self.data, self.programs)

    def initialize(self, *options: str) -> None:
        disk.remove(self.data)
        run(
            self.programs / 'initdb', '--pgdata', self.data, '--username', self.superuser, '--encoding=UTF8', '--locale=C.UTF-8',
            '--auth=reject', '--no-sync', *options,
        )

    def start(self, *options: str) -> None:
        """Does not wait. The options override the settings."""
        # Settings must use -c. Patroni takes any --NAME=VALUE from postmaster.opts for a later crash recovery.
        command = [str(self.programs / 'postgres'), f'-D{self.data}', f'-k{self.directory}', '-p5432', *(f'-c{s}' for s in self.settings)]
        with self.log.open('w') as log:
            self.process = subprocess.Popen([*command, *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd='/tmp')

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def is_ready(self) -> bool:
        words = disk.read(self.data / 'postmaster.pid').split()
        return self.process is not None and words[:1] == [str(self.process.pid)] and words[-1] == 'ready'

    def stop(self, immediately: bool = False) -> None:
        process, self.process = self.process, None
        if process:
            process.send_signal(signal.SIGQUIT if immediately else signal.SIGINT)
            if process.wait() and not immediately:
                raise Failure(f'PostgreSQL did not stop cleanly: {tail(disk.read(self.log), 4)}')

    @contextlib.contextmanager
    def running(self, *options: str) -> Iterator[sql.Endpoint]:
        self.start(*options)
        try:
            if not wait_until(lambda: not self.runs() or self.is_ready(), 600, 0.05) or not self.runs():
                raise Failure(f'the temporary PostgreSQL server did not start: {tail(disk.read(self.log), 4)}')
            yield self.endpoint
            self.stop()
        finally:
            self.stop(immediately=True)
