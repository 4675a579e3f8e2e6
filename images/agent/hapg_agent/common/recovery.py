"""Recovers a directory that pgBackRest has restored. The backup's configuration may be for another machine, so it is not read."""
import contextlib
import os
import re
import time
from pathlib import Path

from hapg_agent.common import disk
from hapg_agent.common.server import IsolatedServer
from hapg_agent.common.system import Failure, tail

# Seconds without anything read, written or logged, after which a recovery is abandoned.
PATIENCE = int(os.environ.get('HAPG_PATIENCE', 600))
CONFIGURATION = {
    'huge_pages': 'off', 'max_connections': '20', 'timezone': 'UTC', 'log_timezone': 'UTC', 'log_min_error_statement': 'panic',
    # Frequent restartpoints leave less WAL on the disk, and less to write at the end.
    'checkpoint_timeout': '1min', 'max_wal_size': '512MB',
    # A status above 128 aborts the recovery. PostgreSQL takes any other failure for the end of the archive.
    'restore_command': 'for i in 1 2 3; do pgbackrest archive-get %f "%p"; s=$?; [ $s -gt 1 ] || exit $s; sleep 5; done; exit 255',
}
LIMIT_ERRORS = 'insufficient parameter settings|maximum number of prepared transactions reached|out of shared memory'


def shared_buffers() -> int:
    """Returns PostgreSQL's default in kB, or a quarter of the container's memory if that is less."""
    limit = (disk.read(Path('/sys/fs/cgroup/memory.max')) or disk.read(Path('/sys/fs/cgroup/memory/memory.limit_in_bytes'))).strip()
    return min(int(limit) // 4096, 128 << 10) if limit.isdigit() else 128 << 10


class Recovery(IsolatedServer):
    def __init__(self, data: Path, superuser: str) -> None:
        version = int((data / 'PG_VERSION').read_text())
        super().__init__(version, data, superuser, CONFIGURATION | {'shared_buffers': f'{shared_buffers()}kB'})
        self.endpoint = self.endpoint.with_options('TimeZone=UTC').replace(connect_timeout='5')
        self.auto_conf = data / 'postgresql.auto.conf'
        self._altered = self.auto_conf.read_bytes()
        self.auto_conf.write_text('')
        self._limits: dict[str, int] = {}

    def restore_altered_settings(self) -> None:
        self.auto_conf.write_bytes(re.sub(rb'(?m)^(restore_command\b|recovery_target).*\n?', b'', self._altered))

    def last_segment(self) -> str:
        return self.endpoint.value('SELECT pg_walfile_name(pg_last_wal_replay_lsn() - 1::numeric)')

    def recover(self, hot_standby: bool = False, **settings: object) -> None:
        """Returns when a hot standby has paused at the target, or else when the recovery has ended."""
        self._raise_limits()
        doublings = 0
        while True:
            # Prepared transactions and a hot standby require the limits that the leader had.
            limits = self._limits if hot_standby or self._limits['max_prepared_transactions'] else {}
            self.start(f'-chot_standby={hot_standby}', *(f'-c{name}={value}' for name, value in (limits | settings).items()))
            if self._wait(hot_standby):
                return
            self.stop(immediately=True)
            log = disk.read(self.log)
            failure = Failure(' '.join(re.findall(r'(?m)^.*(?:FATAL|PANIC|ERROR|HINT).*', log)[-3:]) or tail(log, 3))
            if not re.search(LIMIT_ERRORS, log):
                raise failure
            if not self._raise_limits():
                # The leader's lock table also grows with settings that are not in the control file, such as autovacuum_max_workers.
                if 'out of shared memory' not in log or (doublings := doublings + 1) > 4:
                    raise failure
                self._limits['max_locks_per_transaction'] *= 2
            # PostgreSQL takes the locks of prepared transactions after it has started a timeline. If it fails there, the next start would
            # be a crash recovery, which ignores the target.
            if started := re.search(r' LOG:  selected new timeline ID: (\d+)$', log, re.MULTILINE):
                for file in list((self.data / 'pg_wal').rglob(f'{int(started[1]):08X}*')):
                    file.unlink()
                (self.data / 'recovery.signal').touch()

    def _raise_limits(self) -> bool:
        """The control file follows the WAL. A limit never falls, because a restart replays from an earlier point."""
        before = dict(self._limits)
        for label, value in self.control().items():
            if label.startswith('max_'):
                name = label.removesuffix(' setting').replace('xact', 'transaction')
                self._limits[name] = max(int(value), before.get(name, 0))
        return self._limits != before

    def _wait(self, hot_standby: bool) -> bool:
        progress, since = None, 0.0
        while self.runs():
            arrived = self.is_ready() and (not hot_standby or self._is_paused())
            # A hot standby also pauses if its limits are too low.
            if hot_standby and 'insufficient parameter settings' in disk.read(self.log):
                return False
            if arrived:
                return True
            if (current := self._progress()) != progress:
                progress, since = current, time.monotonic()
            elif time.monotonic() - since >= PATIENCE:
                last = tail(disk.read(self.log), 3)
                self.stop(immediately=True)
                raise Failure(f'PostgreSQL made no progress for {PATIENCE} s. The last lines of its log: {last}', 'stalled')
            time.sleep(0.5)
        return False

    def _is_paused(self) -> bool:
        query = "SELECT CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() = 'paused' ELSE true END"
        with contextlib.suppress(Failure):
            return self.endpoint.value(query) == 't'
        return False

    def _progress(self) -> list[object]:
        """Returns what the recovery has logged, read and written."""
        assert self.process
        counters: list[object] = [self.log.stat().st_size]
        for child in disk.read(Path(f'/proc/{self.process.pid}/task/{self.process.pid}/children')).split():
            with contextlib.suppress(OSError):
                if re.search('startup|checkpointer', disk.read(Path(f'/proc/{child}/cmdline'))):
                    counters.append(disk.read(Path(f'/proc/{child}/io')).splitlines()[:2])
        return counters
