"""Stops the load before it fills the disk of any member."""
import contextlib
import threading
from collections.abc import Iterator

from hapg_agent.cluster import Cluster
from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, background, describe, in_parallel
from hapg_agent.database import live, workspace
from hapg_agent.database.source import connect

INTERVAL = 0.5
# This works on a replica and in every image. The program starts in the data directory.
PROBE = """COPY (SELECT WHERE false) TO PROGRAM $$
    for path in . pg_wal pg_tblspc/*; do [ ! -d "$path" ] || [ $((0 + $(stat -f -c '%a * %S' "$path"))) -ge {} ] || exit 28; done $$"""


class Watch:
    def __init__(self, cluster: Cluster, leader: Endpoint, reserve: int) -> None:
        self._cluster, self._leader, self._reserve = cluster, leader, reserve
        self._finished = threading.Event()
        self._failure: Failure | None = None
        # The error for each member whose space was unknown at some time.
        self.unknown: dict[str, str] = {}

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        members = self._cluster.members
        watching = background(in_parallel, self._watch, members, len(members))
        try:
            yield
        finally:
            self._finished.set()
            # This replaces the error of the terminated sessions, without waiting for an unreachable member.
            if self._failure:
                raise self._failure
        watching.result()
        if self._failure:
            raise self._failure

    def _watch(self, member: str) -> None:
        while not self._finished.is_set():
            try:
                with connect(self._cluster.as_superuser(member).with_options('statement_timeout=10s')) as session:
                    self._check(member, session)
                    while not self._finished.wait(INTERVAL):
                        self._check(member, session)
            except (Error, Failure) as error:
                self.unknown[member] = describe(error)
                self._finished.wait(INTERVAL)

    def _check(self, member: str, session: Session) -> None:
        try:
            session.run(PROBE.format(self._reserve))
            workspace.check_space(self._reserve)
        except Failure as failure:
            self._failure = self._failure or failure
        except Error as error:
            if not (error.diag.message_detail or '').endswith('exit code 28'):
                raise
            self._failure = Failure(f'less than the reserve of {self._reserve >> 20} MB is free on the disk of {member}', 'space')
        if self._failure:
            self._leader.psql(f'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid IN ({live.COPY})')
