"""Slows the load down to what the replicas and the archiver can follow."""
import threading

from hapg_agent.common.session import Session
from hapg_agent.common.system import wait_until
from hapg_agent.database.live import STAGING

BURST = 1 << 20
# WAL is discarded if a replica or the archiver falls too far behind.
IS_BEHIND = """
    SELECT EXISTS (
        SELECT FROM pg_stat_replication JOIN pg_stat_activity a USING (pid)
        WHERE a.datid IS NULL AND pg_current_wal_lsn() - flush_lsn > pg_size_bytes('256 MB')
    ) OR count(*) > 16
    FROM pg_ls_archive_statusdir(), pg_stat_archiver WHERE name ~ 'ready$' AND last_archived_time > now() - interval '30 s'"""


class Pace:
    def __init__(self, leader: Session) -> None:
        self._leader, self._lock = leader, threading.Lock()
        self.copied = 0

    def __call__(self, size: int) -> None:
        with self._lock:
            self.copied += size
            if self.copied % BURST < size:
                # Like the commits of other clients, this one waits for all earlier WAL. That keeps the queue in front of them short.
                self._leader.run(f"COMMENT ON ROLE {STAGING} IS 'copied {self.copied >> 20} MB'")
            if self.copied % (16 * BURST) < size:
                # A stuck replica must not prevent the restore.
                wait_until(lambda: not self._leader.value(IS_BEHIND), 8, 0.1)
