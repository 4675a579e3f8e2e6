"""Whose an archive is, and when it changes hands."""
import contextlib
import unittest
from unittest import mock

from hapg_agent.repository import owner
from hapg_agent.repository.contents import OK, Archive, Database, Holdings, Unreadable
from hapg_agent.repository.owner import FREE, OTHERS, OURS


def holdings(system_id=7, last='000000010000000000000004'):
    databases = [Database(1, 1, 6, '15'), Database(1, 2, system_id, '17')] if system_id else []
    return Holdings({1: OK}, databases, [], [Archive(1, '17-2', 2, last, last)] if last else [])


class State(unittest.TestCase):
    def test_an_archive_is_of_the_swarm_that_it_names(self):
        self.assertEqual(OURS, owner.state({'swarm': 'a'}, 'a'))
        self.assertEqual(OTHERS, owner.state({'swarm': 'a'}, 'b'))
        self.assertEqual(FREE, owner.state({}, 'a'))

    def test_one_that_names_nobody_is_not_of_those_who_restored_its_data(self):
        self.assertEqual(OTHERS, owner.state({'not': ['b', 'c']}, 'c'))
        self.assertEqual(FREE, owner.state({'not': ['b', 'c']}, 'a'))
        self.assertEqual(OURS, owner.state({'swarm': 'b', 'not': ['b']}, 'b'))

    def test_one_that_names_nobody_is_claimed_with_its_own_data_alone(self):
        self.assertTrue(owner.claimable(holdings(7), 7))
        self.assertFalse(owner.claimable(holdings(7), 8))
        # An upgrade left the archive of the version before.
        self.assertFalse(owner.claimable(holdings(7), 6))
        self.assertFalse(owner.claimable(holdings(7), None))
        self.assertTrue(owner.claimable(holdings(None), None))


class Record(unittest.TestCase):
    def setUp(self):
        """A repository with a record, and one WAL file that arrived at 1000."""
        self.record, self.now, self.wal, self.allowed = {}, 1000.0, ['a'], []
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        for name, value in {
            'read': lambda: self.record,
            'write': lambda record: setattr(self, 'record', record),
            'allow': self.allowed.append,
            'newest': lambda: (self.wal[-1], 1000.0),
            'system_id': lambda: 7,
        }.items():
            stack.enter_context(mock.patch.object(owner, name, value))
        stack.enter_context(mock.patch.object(owner.contents, 'read', lambda patience: holdings(7)))
        stack.enter_context(mock.patch.object(owner.time, 'time', lambda: self.now))
        stack.enter_context(mock.patch.object(owner.time, 'sleep', self.sleep))

    def sleep(self, seconds):
        self.now += seconds

    def test_a_silent_archive_is_taken_over_no_earlier_than_stated(self):
        self.record = {'swarm': 'a'}
        self.assertTrue(owner.take('b', 240))
        self.assertEqual(({'swarm': 'b'}, 1240.0, [OURS]), (self.record, self.now, self.allowed))

    def test_an_archive_that_was_silent_for_long_is_taken_over_at_once(self):
        self.record, self.now = {'swarm': 'a'}, 5000.0
        self.assertEqual((True, 5000.0), (owner.take('b', 240), self.now))

    def test_an_archive_into_which_another_writes_is_not_taken_over(self):
        self.record = {'swarm': 'a'}
        with mock.patch.object(owner.time, 'sleep', lambda s: (self.sleep(s), self.wal.append('b') if self.now > 1200 else None)):
            self.assertFalse(owner.take('b', 240))
        self.assertEqual(({'swarm': 'a'}, []), (self.record, self.allowed))

    def test_data_that_was_restored_makes_no_archive_ours(self):
        owner.leave('b')
        self.assertEqual({'not': ['b']}, self.record)
        self.assertEqual(OTHERS, owner.look('b'))
        # The cluster of an earlier release that is updated meanwhile.
        self.assertEqual(OURS, owner.look('a'))
        self.assertEqual(OTHERS, owner.look('b'))

    def test_a_restore_gives_away_no_archive_that_has_an_owner(self):
        for record in ({'swarm': 'a'}, {'swarm': 'b'}):
            self.record = dict(record)
            owner.leave('b')
            self.assertEqual(record, self.record)

    def test_what_cannot_be_read_is_nobodys(self):
        with mock.patch.object(owner.contents, 'read', mock.Mock(side_effect=Unreadable('timeout'))), self.assertRaises(Unreadable):
            owner.look('a')
        self.assertEqual({}, self.record)


if __name__ == '__main__':
    unittest.main()
