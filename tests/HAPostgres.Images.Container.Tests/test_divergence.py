"""A stopped member's WAL is compared with that of a running server."""
import shutil
import tempfile
import unittest
from pathlib import Path

from hapg_agent.common.system import Failure, execute, run
from hapg_agent.election import divergence
from hapg_agent.election.witness import Witness

COMMIT = 'INSERT INTO t VALUES (1)'
# The record is flushed by a later WAL switch.
UNCOMMITTED = 'BEGIN; INSERT INTO t SELECT generate_series(1, 1000); SELECT pg_switch_wal()'
RECYCLE = 'INSERT INTO t VALUES (2); SELECT pg_switch_wal(); CHECKPOINT; ' * 3


class DivergenceTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.template = Path(tempfile.mkdtemp()) / 'data'
        run('initdb', '--no-sync', '--wal-segsize=1', cls.template)
        run('postgres', '--single', '-D', cls.template, 'postgres', input='CREATE TABLE t (id int)')

    def setUp(self):
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        self.member, self.leader = self.root / 'member/data', self.root / 'leader/data'
        for data in (self.member, self.leader):
            shutil.copytree(self.template, data)
        self.addCleanup(execute, 'pg_ctl', 'stop', '-D', self.leader, '-m', 'immediate')

    def start(self, data, statements, promote=False, keep='64MB'):
        if promote:
            (data / 'standby.signal').touch()
        options = f'-F -h "" -k {self.root} -c autovacuum=off -c wal_keep_size={keep}'
        run('pg_ctl', 'start', '-D', data, '-l', self.root / 'log', '-o', options)
        run('psql', '-Xh', self.root, '-vON_ERROR_STOP=1', input='SELECT pg_promote();' * promote + statements)

    def write_member(self, statements, promote=False):
        self.start(self.member, statements, promote)
        run('pg_ctl', 'stop', '-D', self.member, '-m', 'immediate')

    def find(self, known_timeline=0):
        return divergence.find(self.member, f'host={self.root}', known_timeline)

    def test_a_member_that_is_only_behind_has_not_diverged(self):
        self.start(self.leader, COMMIT)
        self.assertEqual('', self.find())

    def test_an_earlier_timeline_is_part_of_the_history(self):
        self.start(self.leader, COMMIT, promote=True)
        self.assertEqual('', self.find())

    def test_commits_after_the_fork_are_kept_unless_an_ordinary_failover_left_them_behind(self):
        self.write_member(f'{COMMIT}; SELECT pg_switch_wal(); {COMMIT}')
        self.start(self.leader, COMMIT, promote=True)
        self.assertRegex(self.find(), '^it has 2 commits after 0/[0-9A-F]+, where the leader left timeline 1$')
        self.assertRegex(self.find(known_timeline=1), '^it has 2 commits')
        self.assertEqual('', self.find(known_timeline=2))

    def test_wal_without_a_commit_may_be_rewound(self):
        self.write_member(UNCOMMITTED)
        self.start(self.leader, COMMIT, promote=True)
        self.assertEqual('', self.find())

    def test_wal_that_cannot_be_read_may_contain_commits(self):
        self.write_member(f'{UNCOMMITTED}; {UNCOMMITTED}; {UNCOMMITTED}')
        sorted(self.member.glob('pg_wal/0*'))[1].unlink()
        self.start(self.leader, COMMIT, promote=True)
        self.assertRegex(self.find(), '^it has WAL after ')

    def test_a_member_is_ahead_on_the_same_timeline(self):
        self.write_member(f'{UNCOMMITTED}; {COMMIT}')
        self.start(self.leader, COMMIT)
        self.assertRegex(self.find(), "^its WAL continues after the leader's position ")

    def test_the_leader_has_overtaken_the_member_on_the_same_timeline(self):
        self.write_member(COMMIT)
        self.start(self.leader, 'INSERT INTO t SELECT generate_series(1, 50000)')
        self.assertRegex(self.find(known_timeline=1), "differs from the leader's, although both are timeline 1$")

    def test_both_were_promoted_at_the_same_position(self):
        self.write_member(COMMIT, promote=True)
        self.start(self.leader, 'INSERT INTO t SELECT generate_series(1, 50000)', promote=True)
        self.assertRegex(self.find(), "differs from the leader's, although both are timeline 2$")

    def test_a_later_timeline_is_not_in_the_history(self):
        self.write_member(COMMIT, promote=True)
        self.start(self.leader, COMMIT)
        self.assertEqual("its timeline 2 is not in the leader's history", self.find())

    def test_removed_wal_is_accepted_only_if_the_leader_knew_the_member(self):
        self.start(self.leader, RECYCLE, keep='0')
        self.assertRegex(self.find(), 'was removed, so it cannot be compared$')
        self.assertEqual('', self.find(known_timeline=1))

    def test_a_crashed_primary_is_a_snapshot_only_if_its_timeline_continues(self):
        self.write_member(COMMIT)
        shutil.rmtree(self.leader)
        shutil.copytree(self.member, self.leader)
        self.start(self.leader, COMMIT, promote=True)
        self.assertFalse(divergence.is_snapshot_of_primary(self.member, f'host={self.root}'))

        run('pg_ctl', 'stop', '-D', self.leader, '-m', 'immediate')
        shutil.rmtree(self.leader)
        shutil.copytree(self.member, self.leader)
        self.start(self.leader, COMMIT)
        self.assertTrue(divergence.is_snapshot_of_primary(self.member, f'host={self.root}'))

    def test_an_unreachable_leader_gives_no_result(self):
        self.assertRaisesRegex(Failure, "could not read the leader's WAL", self.find)

    def test_a_leader_knows_a_member_only_if_it_has_seen_its_last_count(self):
        member, current, outdated = Witness(count=20, seen={'a': 9}), Witness(seen={'a': 9}), Witness(seen={'a': 8})
        member.doubt(1)
        for leader in (current, outdated):
            leader.doubt(2)
        self.assertEqual([2, 0, 0], [member.timeline_known_to('a', leader) for leader in (vars(current), vars(outdated), {})])

        # The member's data is a snapshot, which can be from a history that was abandoned.
        self.assertEqual(0, member.timeline_known_to('a', {'before': {'timeline': 2, 'counts': {'a': 50}}}))

        # The member was absent from the comparison that gave the leader its next timeline.
        current.trust()
        current.doubt(3)
        self.assertEqual(0, member.timeline_known_to('a', vars(current)))


unittest.main()
