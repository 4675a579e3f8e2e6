"""A primary and two replicas in one container, and the three kinds of conflicts between a query and WAL replay."""
import os
import shutil
import subprocess
import tempfile
import unittest
from collections.abc import Callable

from hapg_agent.cluster import Cluster, Frontend
from hapg_agent.common import sql
from hapg_agent.common.system import run, wait_until

PORTS = {'a': 5401, 'b': 5402, 'c': 5403}
SETTINGS = '''
unix_socket_directories = '/tmp'
listen_addresses = ''
fsync = off
autovacuum = off
shared_buffers = 16MB
wal_level = logical
wal_keep_size = 256MB
max_standby_streaming_delay = -1
'''


def server(member: str) -> sql.Endpoint:
    return sql.Endpoint(host='/tmp', port=str(PORTS[member]), user='postgres', options=sql.options(15))


class LocalCluster(Cluster):
    def as_superuser(self, *members: str) -> sql.Endpoint:
        return server(members[0])


NOWHERE = Frontend('', '', 0)
CLUSTER = LocalCluster('orders', '', list(PORTS), 0, 0, 0, 'postgres', 'monitor', '', '', '', '', NOWHERE, NOWHERE)


class Servers(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder)
        run('initdb', '--no-sync', '--auth=trust', '--username=postgres', f'{self.folder}/a')
        with open(f'{self.folder}/a/postgresql.conf', 'a') as file:
            file.write(SETTINGS)
        self.start('a')
        server('a').psql('CREATE ROLE report LOGIN SUPERUSER; CREATE ROLE monitor LOGIN; CREATE DATABASE shop')
        self.write('CREATE TABLE public.t AS SELECT generate_series(1, 100) id; CREATE TABLE public.other ()')
        for member in 'bc':
            run('pg_basebackup', '--no-sync', '-Rc', 'fast', '-D', f'{self.folder}/{member}', environment=server('a').environment)
            self.start(member)

    def start(self, member: str) -> None:
        data = f'{self.folder}/{member}'
        run('pg_ctl', 'start', '-D', data, '-l', f'{data}.log', '-o', f'-p {PORTS[member]} -c cluster_name={member}')
        self.addCleanup(subprocess.run, ['pg_ctl', 'stop', '-D', data, '-m', 'immediate'], capture_output=True)

    def until(self, condition: Callable[[], object]) -> None:
        self.assertTrue(wait_until(condition, 90, 0.05), 'the condition was not met')

    def write(self, script: str) -> None:
        server('a').replace(dbname='shop').psql(script)

    def client(self, member: str, *command: str, application: str = '', user: str = 'report') -> subprocess.Popen[str]:
        login = {'PGHOST': '/tmp', 'PGPORT': str(PORTS[member]), 'PGUSER': user, 'PGDATABASE': 'shop'}
        process = subprocess.Popen(
            command, env=os.environ | login | ({'PGAPPNAME': application} if application else {}), text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def session(self, member: str, script: str, then: str = '', **login: str) -> int:
        """Runs the script, starts the next statement, and returns the session's process ID. The session stays open."""
        process = self.client(member, 'psql', '-XqAt', **login)
        assert process.stdin and process.stdout
        process.stdin.write(f"{script};\nSELECT 'pid ' || pg_backend_pid();\n{then};\n")
        process.stdin.flush()
        pid = int(next(line for line in process.stdout if line.startswith('pid ')).split()[1])
        self.until(lambda: not then or self.state(member, pid) == 'active')
        return pid

    def state(self, member: str, pid: int) -> str:
        return ''.join(server(member).column(f'SELECT state FROM pg_stat_activity WHERE pid = {pid}'))

    def await_replay(self, member: str) -> None:
        end = server('a').value('SELECT pg_current_wal_flush_lsn()')
        self.until(lambda: server(member).value(f"SELECT pg_last_wal_replay_lsn() >= '{end}'") == 't')

    def await_conflict(self, member: str, event: str) -> None:
        self.until(lambda: server(member).value("SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'") == event)

    def lock_conflict(self, *members: str, then: str = 'SELECT pg_sleep(900)') -> list[int]:
        pids = [self.session(member, 'BEGIN; SELECT count(*) FROM t', then) for member in members]
        self.write('ALTER TABLE public.t ADD added int')
        for member in members:
            self.await_conflict(member, 'relation')
        return pids

    def snapshot_conflict(self, member: str, then: str = '') -> int:
        pid = self.session(member, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1', then)
        self.write('DELETE FROM public.t WHERE id < 50; VACUUM public.t; CREATE TABLE public.flushed ()')
        self.await_conflict(member, 'RecoveryConflictSnapshot')
        return pid

    def pin_conflict(self, member: str) -> int:
        """The deletion is older than the cursor's snapshot, so only its pin is in conflict with the vacuum."""
        self.write('BEGIN; INSERT INTO public.t VALUES (0); ROLLBACK; CREATE TABLE public.committed ()')
        self.await_replay(member)
        pid = self.session(member, 'BEGIN; DECLARE rows CURSOR FOR TABLE t; FETCH rows')
        self.write('VACUUM public.t; CREATE TABLE public.flushed ()')
        self.await_conflict(member, 'BufferPin')
        return pid
