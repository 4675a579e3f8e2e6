"""The preparation of a switchover with real servers. The scenario BlockedReplay adds Patroni and the poolers."""
import contextlib
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

from hapg_agent.common.system import Failure
from hapg_agent.patroni.switchover import Switchover
from hapg_agent.pgbouncer import pause, transactions
from hapg_agent.postgres import replay, work
from replay_servers import CLUSTER, Servers, server


class Preparation(Servers):
    @contextlib.contextmanager
    def prepared(self, *followers: str) -> Iterator[Switchover]:
        switchover = Switchover(CLUSTER, 'a', 'b', standby=False)
        self.addCleanup(switchover.session.close)
        with replay.watched(CLUSTER, ['b', *followers], switchover.warnings.append) as replays:
            switchover.prepare(replays, transactions.PooledTransactions(CLUSTER, [], []), 90)
            yield switchover

    def assert_replayed(self, member: str) -> None:
        checkpoint = server('a').value('SELECT checkpoint_lsn FROM pg_control_checkpoint()')
        self.assertEqual('t', server(member).value(f"SELECT pg_last_wal_replay_lsn() > '{checkpoint}'"))

    def failure(self) -> tuple[str, str]:
        with self.assertRaises(Failure) as caught, self.prepared():
            pass
        return caught.exception.code, str(caught.exception)

    def stop_leader(self) -> None:
        subprocess.run(['pg_ctl', 'stop', '-D', f'{self.folder}/a', '--timeout=90'], check=True, capture_output=True)


class Conflicts(Preparation):
    def test_only_the_query_that_holds_the_lock_is_canceled(self) -> None:
        bystander = self.session('b', 'BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE other')
        report, elsewhere = self.lock_conflict('b', 'c')
        with self.prepared() as switchover:
            self.assert_replayed('b')
        self.assertEqual(
            ['idle in transaction (aborted)', 'idle in transaction', 'active'],
            [self.state('b', report), self.state('b', bystander), self.state('c', elsewhere)],
        )
        self.assertRegex('\n'.join(switchover.warnings), f'^canceled .* on b: process {report} of role report in database shop after')

    def test_an_idle_snapshot_is_terminated_and_a_newer_one_is_kept(self) -> None:
        report = self.snapshot_conflict('b')
        newer = self.session('b', 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1')
        with self.prepared():
            self.assert_replayed('b')
        self.assertEqual(['', 'idle in transaction'], [self.state('b', report), self.state('b', newer)])

    def test_a_buffer_pin_is_released(self) -> None:
        cursor = self.pin_conflict('b')
        with self.prepared():
            self.assert_replayed('b')
        self.assertEqual('', self.state('b', cursor))

    def test_a_query_that_ignores_the_cancellation_is_terminated(self) -> None:
        loop = 'DO $$ BEGIN LOOP BEGIN PERFORM pg_sleep(900); EXCEPTION WHEN query_canceled THEN END; END LOOP; END $$'
        report, = self.lock_conflict('b', then=loop)
        with self.prepared():
            self.assert_replayed('b')
        self.assertEqual('', self.state('b', report))

    def test_conflicts_after_the_preparation_delay_neither_the_promotion_nor_the_first_commit(self) -> None:
        self.lock_conflict('b', 'c')
        with self.prepared('c') as switchover:
            self.assert_replayed('c')
            for member in 'bc':
                self.session(member, 'BEGIN; TABLE other', 'SELECT pg_sleep(900)')
            self.write('DROP TABLE public.other')
            self.stop_leader()
            server('b').psql("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (a, c)'; SELECT pg_reload_conf()")
            self.assertEqual('t', server('b').value('SELECT pg_promote()'))
            server('c').psql("ALTER SYSTEM SET primary_conninfo = 'host=/tmp port=5402 user=postgres'; SELECT pg_reload_conf()")
            switchover.await_commits(1)
            server('b').psql('CREATE TABLE public.committed ()', timeout=90)
        self.assertEqual(2, sum(warning.startswith('canceled') for warning in switchover.warnings))

    def test_the_leader_of_a_standby_cluster_is_released(self) -> None:
        report, = self.lock_conflict('b')
        warning, = replay.release(CLUSTER, 'b')
        self.assertIn(f'process {report}', warning)
        self.await_replay('b')


class Delays(Preparation):
    def test_a_paused_candidate_is_rejected_until_it_is_resumed(self) -> None:
        report, = self.lock_conflict('b')
        server('b').psql('SELECT pg_wal_replay_pause()')
        with mock.patch.object(replay, 'STALL', 3):
            self.assertEqual(('paused', 'WAL replay on b is paused'), self.failure())
        self.assertEqual('active', self.state('b', report))
        server('b').psql('SELECT pg_wal_replay_resume()')
        with self.prepared():
            self.assert_replayed('b')

    def test_a_candidate_without_progress_or_response_is_rejected(self) -> None:
        server('b').psql("ALTER SYSTEM SET primary_conninfo = ''; SELECT pg_reload_conf()")
        self.until(lambda: not server('b').column('SELECT pid FROM pg_stat_wal_receiver'))
        self.write('DELETE FROM public.t')
        with mock.patch.object(replay, 'STALL', 3):
            self.assertRegex(' '.join(self.failure()), r'^behind b is not catching up, and has [1-9]\d* bytes')
            subprocess.run(['pg_ctl', 'stop', '-D', f'{self.folder}/b'], check=True, capture_output=True)
            self.assertRegex(' '.join(self.failure()), '^behind the WAL replay of b could not be read: connection')

    def test_a_paused_follower_and_an_apply_delay_are_only_warnings(self) -> None:
        server('c').psql('SELECT pg_wal_replay_pause()')
        server('b').psql("ALTER SYSTEM SET recovery_min_apply_delay = '1h'; SELECT pg_reload_conf()")
        self.write('DELETE FROM public.t')
        self.await_conflict('b', 'RecoveryApplyDelay')
        with self.prepared('c') as switchover:
            self.assertRegex('\n'.join(switchover.warnings), 'recovery_min_apply_delay.*\n.*replay on c is paused$')

    def test_the_report_on_a_follower_is_kept_if_the_candidate_is_rejected(self) -> None:
        server('b').psql('SELECT pg_wal_replay_pause()')
        report, = self.lock_conflict('c')
        with mock.patch.object(replay, 'STALL', 4), self.assertRaisesRegex(Failure, 'on b is paused'), self.prepared('c'):
            pass
        self.assertEqual('active', self.state('c', report))

    def consumer(self) -> subprocess.Popen[str]:
        self.write("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')")
        client = self.client('a', 'pg_recvlogical', '--dbname=shop', '--slot=changes', '--start', f'--file={self.folder}/changes')
        server('a').psql('ALTER SYSTEM SET wal_sender_timeout = 0; SELECT pg_reload_conf()')
        streams = "SELECT 1 FROM pg_stat_replication WHERE application_name = 'pg_recvlogical' AND state = 'streaming'"
        self.until(lambda: server('a').column(streams))
        return client

    def test_a_client_of_a_logical_slot_that_keeps_up_receives_the_last_commit(self) -> None:
        self.consumer()
        self.write('CREATE TABLE public.earlier AS SELECT 1 AS value')
        with self.prepared() as switchover, switchover.without_slow_consumers():
            self.write('CREATE TABLE public.latest AS SELECT 1 AS value')
            self.stop_leader()
        self.assertEqual([], switchover.warnings)
        self.assertIn('public.latest: INSERT', Path(f'{self.folder}/changes').read_text())

    def test_a_stalled_client_of_a_logical_slot_does_not_delay_the_shutdown(self) -> None:
        client = self.consumer()
        client.send_signal(signal.SIGSTOP)
        self.write('DELETE FROM public.t')
        with self.prepared() as switchover, switchover.without_slow_consumers():
            self.stop_leader()
        self.assertEqual(['disconnected the clients of logical slots that would delay the shutdown: changes'], switchover.warnings)

    def test_a_pooled_transaction_is_awaited_unless_it_was_confirmed(self) -> None:
        pooled, direct = (self.session('a', 'BEGIN; SELECT 1') for _ in range(2))
        self.until(lambda: len(work.read(CLUSTER)['values']['a']['sessions']) == 2)
        confirmed = [f'a {work.identity(session)}' for session in work.read(CLUSTER)['values']['a']['sessions']]
        self.enterContext(mock.patch.object(transactions, 'active_servers', return_value={(pooled, 'report')}))

        with contextlib.closing(transactions.PooledTransactions(CLUSTER, ['a'], [])) as unconfirmed:
            with mock.patch.object(pause, 'DRAIN', 0.5), self.assertRaisesRegex(Failure, f'end: process {pooled} of role report'):
                unconfirmed.wait()
        with contextlib.closing(transactions.PooledTransactions(CLUSTER, ['a'], confirmed)) as accepted:
            warnings: list[str] = []
            accepted.wait()
            self.assertEqual('idle in transaction', self.state('a', pooled))
            accepted.terminate(warnings.append)
        self.until(lambda: self.state('a', pooled) == '')
        self.assertEqual('idle in transaction', self.state('a', direct))
        self.assertIn(f'process {pooled}', warnings[0])
