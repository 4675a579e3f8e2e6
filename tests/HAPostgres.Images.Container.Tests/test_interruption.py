"""Which changes count as the cause of a failed backup, and when the backup is repeated."""
import itertools
import subprocess
import unittest
from unittest import mock

from hapg_agent.repository import schedule as backup_schedule
from hapg_agent.repository import members
from hapg_agent.repository.members import Member
from hapg_agent.repository.service import Interrupted

LEADER, REPLICA, RESTARTED = Member(True, 'first'), Member(False, 'first'), Member(False, 'second')
BEFORE = {'a.orders': LEADER, 'b.orders': REPLICA, 'c.orders': REPLICA}
FAILURE = subprocess.CalledProcessError(1, ['pgbackrest', 'backup'])


class VirtualTime(unittest.TestCase):
    def setUp(self):
        self.now = 0
        self.enterContext(mock.patch('time.sleep', self.sleep))
        self.enterContext(mock.patch('time.monotonic', lambda: self.now))

    def sleep(self, seconds):
        self.now += seconds


class Causes(VirtualTime):
    def cause(self, *states, before=BEFORE, reads_replica=True):
        observations = itertools.chain(states, itertools.repeat(states[-1]))
        with mock.patch.object(members, 'observe', side_effect=observations), \
                mock.patch.object(members, 'settings', return_value=['prefer'] if reads_replica else []):
            return members.interruption(before)

    def test_a_switchover_is_named_although_the_former_leader_returns_first(self):
        demoted = BEFORE | {'a.orders': RESTARTED}
        self.assertEqual('the leader changed from a to c', self.cause({'b.orders': REPLICA}, demoted, demoted | {'c.orders': LEADER}))

    def test_only_the_restart_of_a_member_that_the_backup_used_counts(self):
        self.assertEqual('PostgreSQL on b restarted', self.cause({'a.orders': LEADER}, BEFORE | {'b.orders': RESTARTED}))
        self.assertEqual('', self.cause(BEFORE | {'c.orders': RESTARTED}))
        self.assertEqual('', self.cause(BEFORE | {'b.orders': RESTARTED}, reads_replica=False))

    def test_a_member_that_does_not_return_is_not_said_to_have_restarted(self):
        self.assertEqual('b stopped accepting connections', self.cause({'a.orders': LEADER}))

    def test_there_is_no_cause_without_evidence(self):
        self.assertEqual('', self.cause(BEFORE))
        self.assertEqual('', self.cause(BEFORE, before={}))
        self.assertEqual(0, self.now)


class Retries(VirtualTime):
    def attempts(self, failures, leader_since=0):
        """The times of the attempts, each of which fails."""
        times, remaining = [], iter(failures)

        def step(*_):
            times.append(self.now)
            raise next(remaining)

        with mock.patch.object(backup_schedule, 'step', step), mock.patch.object(backup_schedule, 'say'), \
                mock.patch.object(members, 'has_leader', lambda: self.now >= leader_since), self.assertRaises(StopIteration):
            backup_schedule.run(None, None, None)
        return times

    def pauses(self, failures):
        return [later - earlier for earlier, later in itertools.pairwise(self.attempts(failures))]

    def test_a_permanent_failure_is_repeated_less_and_less_often(self):
        self.assertEqual([15, 30, 60, 120, 240, 480, 600, 600], self.pauses([FAILURE] * 8))

    def test_a_backup_that_is_always_interrupted_also_gets_the_longer_pauses(self):
        self.assertEqual([5] * 5 + [15, 30, 60], self.pauses([Interrupted('restarted')] * 8))

    def test_a_backup_starts_soon_after_a_long_outage(self):
        attempts = self.attempts([Interrupted('stopped')] + [FAILURE] * 12, leader_since=2000)
        self.assertLessEqual(next(time for time in attempts if time >= 2000), 2010)


if __name__ == '__main__':
    unittest.main()
