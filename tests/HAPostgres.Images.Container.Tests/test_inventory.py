"""Which missing backups are lost, and for how long a loss is reported."""
import unittest

from hapg_agent.repository.contents import BAD_FILES, Backup, Database, Holdings
from hapg_agent.repository.inventory import DAY, compare
from hapg_agent.repository.retention import Retention

TWO = Retention(2, None)


def full(day, database=1):
    return Backup(1, f'202611{day:02}-010000F', 'full', day * DAY, day * DAY + 60, database, 1, 1, 2, False, 1, 1, {})


def incremental(base, day):
    return full(day)._replace(label=f'{base.label}_202611{day:02}-010000I', kind='incr', references=(base.label,))


def after(recorded, backups, day, retention=TWO, expired=()):
    return compare(recorded, Holdings({1: 0}, [Database(1, 1, 7, '17')], backups, []), retention, day * DAY + 3600, lambda: expired)


class Losses(unittest.TestCase):
    def assert_lost(self, backups, inventory):
        self.assertEqual([b.label for b in backups], [entry.label for entry in inventory.lost])

    def test_an_emptied_repository_has_lost_all_backups_until_they_would_have_expired(self):
        backups = [full(1), incremental(full(1), 2), full(8)]
        emptied = after(after(None, backups, 8), [], 9)
        self.assert_lost(backups, emptied)
        replaced = after(emptied, [full(10)], 11)
        self.assert_lost([full(8)], replaced)
        self.assertEqual(emptied.lost[-1].noticed, replaced.lost[0].noticed)
        self.assert_lost([], after(replaced, [full(10), full(15)], 15))

    def test_a_retention_in_days_keeps_the_loss_for_those_days(self):
        days = Retention(1, 10)
        emptied = after(after(None, [full(1)], 1, days), [], 2, days)
        self.assert_lost([full(1)], after(emptied, [full(3), full(8)], 12, days))
        self.assert_lost([], after(emptied, [full(3), full(8)], 13, days))

    def test_the_replacement_of_the_only_full_backup_does_not_hide_the_loss(self):
        one = Retention(1, None)
        emptied = after(after(None, [full(1)], 1, one), [], 2, one)
        self.assert_lost([full(1)], after(emptied, [full(2)], 2.9, one))
        self.assert_lost([], after(emptied, [full(2)], 3, one))

    def test_each_single_backup_can_be_lost_and_can_return(self):
        backups = [full(1), full(8), incremental(full(8), 9)]
        for removed in (backups[0], backups[2]):
            inventory = after(after(None, backups, 9), [b for b in backups if b != removed], 10)
            self.assert_lost([removed], inventory)
            self.assert_lost([], after(inventory, backups, 10))

    def test_an_older_inventory_does_not_turn_expired_backups_into_lost_ones(self):
        restored = after(None, [full(1), incremental(full(1), 2), full(8)], 8)
        self.assert_lost([], after(restored, [full(8), full(15)], 15))
        self.assert_lost([], after(restored, [full(8), full(15)], 15, Retention(4, 30), [full(1).label]))
        self.assert_lost([], after(restored, [full(8)], 9, Retention(1, None)))

    def test_backups_from_before_an_upgrade_expire_without_a_loss(self):
        self.assert_lost([], after(after(None, [full(1), full(8)], 8), [full(9, database=2), full(10, database=2)], 10))

    def test_a_bad_backup_is_not_recorded(self):
        marked = after(after(None, [full(1), full(8)], 8), [full(1), full(8)._replace(faults=((BAD_FILES, 'why'),))], 9)
        self.assert_lost([], marked)
        self.assert_lost([], after(marked, [full(1)], 10))

    def test_only_the_loss_of_the_restored_backup_invalidates_a_verification(self):
        recorded = after(None, [full(1), full(8)], 8)
        self.assertTrue(after(recorded, [full(1)], 10).invalidates({'started': 9 * DAY}))
        self.assertFalse(after(recorded, [full(8)], 10).invalidates({'started': 9 * DAY}))
        self.assertFalse(after(recorded, [full(1)], 10).invalidates({'started': 11 * DAY}))


if __name__ == '__main__':
    unittest.main()
