"""The election's inputs are read from real data directories."""
import fcntl
import os
import shutil
import tempfile
import unittest
from pathlib import Path

from hapg_agent.common import history
from hapg_agent.common.system import run
from hapg_agent.election import comparison


class ElectionTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.template = Path(tempfile.mkdtemp()) / 'data'
        run('initdb', '--no-sync', '--wal-segsize=1', cls.template)

    def setUp(self):
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        for name in 'ab':
            shutil.copytree(self.template, self.data(name))

    def data(self, name):
        return self.root / name / 'data'

    def write(self, name, *statements, promote=False):
        """Crashes the server afterward, so that the control file does not show the writes."""
        if promote:
            (self.data(name) / 'standby.signal').touch()
        run('pg_ctl', 'start', '-D', self.data(name), '-l', self.root / 'log', '-o', f'-F -h "" -k {self.root}')
        run('psql', '-Xh', self.root, '-vON_ERROR_STOP=1', input=';'.join(['SELECT pg_promote()'] * promote + list(statements)))
        run('pg_ctl', 'stop', '-D', self.data(name), '-m', 'immediate')

    def verdict(self, members='ab', **priorities):
        reports = {name: history.read(self.data(name)) | {'priority': priorities.get(name, 1), 'members': list(members)} for name in 'ab'}
        found = comparison.decide(['a', 'b'], reports)
        return found.candidate, '; '.join(f'{name} {reason}' for name, reason in found.obstacles.items())

    def test_commits_after_the_last_checkpoint_count(self):
        self.write('b', 'CREATE TABLE t ()')
        self.assertEqual(('b', ''), self.verdict(a=5))
        self.assertEqual(('a', 'b has the newest data, but is not allowed to lead'), self.verdict(b=0))

    def test_recycled_segments_and_a_record_that_spans_segments_are_handled(self):
        large = "SELECT pg_logical_emit_message(true, '', repeat('x', 4000000))"
        self.write('a', large, 'CHECKPOINT', 'SELECT pg_switch_wal()')
        self.write('b', large, large, 'SELECT pg_switch_wal()')
        self.assertEqual(('b', ''), self.verdict())

    def test_a_later_timeline_wins_over_a_higher_position(self):
        self.write('a', 'CREATE TABLE t AS SELECT generate_series(1, 50000)')
        self.write('b', promote=True)
        shutil.copy(self.data('b') / 'pg_wal/00000002.history', self.data('a') / 'pg_wal')
        self.assertEqual(('b', ''), self.verdict())

        (self.data('a') / 'pg_wal/00000002.history').unlink()
        self.write('a', promote=True)
        self.assertEqual(('a', 'b has a different timeline 2'), self.verdict())

    def test_a_tie_goes_to_the_previous_primary_and_then_to_the_priority(self):
        self.assertEqual(('b', ''), self.verdict(b=2))
        (self.data('b') / 'standby.signal').touch()
        self.assertEqual(('a', ''), self.verdict(b=2))
        self.assertEqual(('b', ''), self.verdict(a=0))

    def test_a_running_primary_is_ahead(self):
        self.write('a', 'CREATE TABLE t ()')
        (self.data('b') / 'postmaster.pid').touch()
        self.assertEqual(('a', ''), self.verdict())
        fcntl.flock(os.open(self.root / 'b', os.O_RDONLY), fcntl.LOCK_EX)
        self.assertEqual(('b', ''), self.verdict())

    def test_a_member_that_only_the_data_lists_is_awaited(self):
        self.assertEqual(('a', 'c has not been examined'), self.verdict('abc'))

    def test_an_incomplete_copy_does_not_lead(self):
        (self.data('a') / 'backup_label').touch()
        self.assertEqual(('b', ''), self.verdict())

    def test_unknown_data_is_an_obstacle(self):
        run('find', self.data('b') / 'pg_wal', '-type', 'f', '-delete')
        self.assertEqual(('a', 'b has data that cannot be read (its WAL ends before its last checkpoint)'), self.verdict())
        shutil.rmtree(self.data('b'))
        self.assertEqual(('a', 'b has no data, so its disk may be unmounted'), self.verdict())
        run('initdb', '--no-sync', self.data('b'))
        self.assertIn('has the data of another database cluster', self.verdict()[1])

    def test_only_empty_members_create_a_new_cluster(self):
        run('rm', '-r', self.data('a'), self.data('b'))
        self.assertEqual((None, ''), self.verdict())


unittest.main()
