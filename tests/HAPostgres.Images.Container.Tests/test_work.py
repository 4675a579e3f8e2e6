"""postgres/work.py with real servers."""
import subprocess

from hapg_agent.common.system import Json
from hapg_agent.postgres import work
from replay_servers import CLUSTER, Servers, server


def sessions(member: str) -> list[Json]:
    return work.read(CLUSTER)['values'][member]['sessions']


def blockers(member: str) -> list[int]:
    return [session['pid'] for session in sessions(member) if session['blocks_replay']]


class Work(Servers):
    def test_long_work_is_listed_and_housekeeping_is_not(self) -> None:
        self.session('a', 'BEGIN; SELECT 1', user='monitor', application='postgres_exporter')
        self.session('a', 'BEGIN; SELECT 1', user='postgres', application='Patroni heartbeat')
        self.session('a', 'SELECT 1', application='pg_dump')
        transaction = self.session('a', 'BEGIN; LOCK other; INSERT INTO t VALUES (0)')
        self.assertEqual([], sessions('a'))

        self.session('a', 'SELECT 1', 'CREATE INDEX CONCURRENTLY ON t (id)')
        self.client('a', 'pg_dump')
        self.client('a', 'pg_basebackup', '--checkpoint=fast', '--max-rate=32k', '--wal-method=none', '-D', f'{self.folder}/copy')
        self.session('a', 'SELECT 1', application='pgBackRest [backup]')
        self.until(lambda: len(sessions('a')) == 5)
        found = sessions('a')
        self.assertCountEqual(
            [('Backup', None), ('Backup', 'shop'), ('Dump', 'shop'), ('IndexBuild', 'shop'), ('Transaction', 'shop')],
            [(session['kind'], session['database']) for session in found],
        )
        self.assertEqual((transaction, 'report'), (found[-1]['pid'], found[-1]['role']))
        self.assertGreaterEqual(found[-1]['seconds'], work.LONG)

    def test_only_the_holders_of_a_lock_block_replay(self) -> None:
        self.session('b', 'BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE other')
        self.assertCountEqual(self.lock_conflict('b', 'b'), blockers('b'))
        self.assertEqual([], blockers('c'))

    def test_a_snapshot_and_a_pin_block_replay(self) -> None:
        pin = self.pin_conflict('b')
        self.await_replay('c')
        self.write('DROP TABLE public.flushed')
        self.assertEqual([self.snapshot_conflict('c')], blockers('c'))
        self.assertEqual([pin], blockers('b'))

    def test_a_paused_replay_is_reported_and_a_stopped_member_is_unknown(self) -> None:
        server('b').psql('SELECT pg_wal_replay_pause()')
        subprocess.run(['pg_ctl', 'stop', '-D', f'{self.folder}/c'], check=True, capture_output=True)
        found = work.read(CLUSTER)
        self.assertEqual({'a': False, 'b': True}, {member: value['replay_paused'] for member, value in found['values'].items()})
        self.assertEqual(['c'], list(found['errors']))
