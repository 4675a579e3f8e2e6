"""Which backup a restore begins with, and which timeline it follows."""
import unittest
from unittest import mock

from hapg_agent.repository import recovery_path as path
from hapg_agent.repository.contents import Archive, Backup, Database, Holdings, Switch, Unreadable

PROMOTION = path.PROMOTION
# A restore to a time began timeline 2, a failover 3, and another restore 4, from where 1 was.
RESTORED, FAILED_OVER = Switch(1, 100, 'before 2026-12-01 10:00:00+00'), Switch(2, 200, PROMOTION)
HISTORIES = {2: [RESTORED], 3: [RESTORED, FAILED_OVER], 4: [Switch(1, 120, 'before a time')]}


def backup(label, timeline, end, stop, damaged=False, annotations=None):
    return Backup(1, label, 'full', stop - 1, stop, 1, timeline, end - 1, end, damaged, 1000, 10, annotations or {})


def holdings(*backups, newest='000000010000000000000006', system=1, version='17'):
    return Holdings({1: 0}, [Database(1, 1, system, version)], list(backups), [Archive(1, '17-1', 1, '000000010000000000000001', newest)])


class Upgrades(unittest.TestCase):
    def test_a_target_selects_among_the_clusters_of_the_servers_version(self):
        # Unrelated data, the cluster, its upgrade, and the rollback.
        databases = [Database(1, 1, 7, '17'), Database(1, 2, 8, '17'), Database(1, 3, 9, '18'), Database(1, 4, 8, '17')]
        held = Holdings({1: 0}, databases, [backup(f'b{n}', 1, 1, 10 * n)._replace(database=n) for n in range(1, 5)], [])
        for expected, arguments in [
            (2, ('17.6', 'time', '1970-01-01 00:00:25+00', '')), (4, ('17.6', 'time', '1970-01-01 00:00:45+00', '')),
            (4, ('17.6', 'time', '1970-01-01 00:00:15+00', '')), (2, ('17.6', 'immediate', '', 'b2')), (3, ('18.1', '', '', '')),
        ]:
            self.assertEqual(expected, path.as_of_target(held, *arguments).current, arguments)


class Timelines(unittest.TestCase):
    def test_restores_begin_timelines_that_failovers_go_on_with(self):
        self.assertEqual([2, 4], path.restored(HISTORIES))
        for time, timeline in {10: 1, 49: 1, 50: 3, 60: 3, 99: 3, 100: 4, 500: 4}.items():
            with self.subTest(time=time):
                self.assertEqual(timeline, path.live_at(time, {2: 50, 4: 100}, HISTORIES))

    def test_without_a_restore_in_between_it_is_the_newest(self):
        first = Switch(1, 100, PROMOTION)
        self.assertEqual(3, path.live_at(10, {}, {2: [first], 3: [first, FAILED_OVER]}))
        self.assertEqual(1, path.live_at(10, {}, {}))
        # A member that was promoted before it could know of the other's timeline.
        self.assertEqual(3, path.live_at(10, {}, {2: [first], 3: [first]}))

    def test_a_restore_began_its_timeline_with_the_first_commit_after_the_switch(self):
        archive = path.Archive('archive', '000000030000000000000006', HISTORIES)
        records = (
            'rmgr: Transaction len (rec/tot):     34/    34, tx:        740, lsn: 0/{:08X}, prev 0/03027638, '
            'desc: COMMIT 1970-01-01 00:00:{}.500000 UTC\n'
        )
        answers = [mock.Mock(returncode=0, stdout=b''), mock.Mock(stdout=records.format(99, 10) + records.format(100, 50))]
        with mock.patch.object(path, 'files_of', return_value=['archive/000000020000000000000001-a.zst']), \
                mock.patch.object(path, 'decompressed', return_value=b''), mock.patch.object(path.subprocess, 'run', side_effect=answers):
            self.assertEqual(50.5, path.first_commit(archive, 2))

    def test_only_wal_that_a_backup_leads_to_is_asked_for_its_commits(self):
        archive = path.Archive('archive', '000000030000000000000006', HISTORIES)
        late, early = backup('late', 4, 150, 100), backup('early', 1, 90, 5)
        with mock.patch.object(path, 'first_commit', side_effect=lambda _, t: {2: 50, 4: 99}[t]) as asked:
            with mock.patch.object(path, 'first_commit', side_effect=AssertionError):
                self.assertEqual(4, path.find(holdings(late), archive, 'time', '1970-01-01 00:02:00+00').timeline)
            self.assertEqual((1, early), path.find(holdings(early), archive, 'time', '1970-01-01 00:00:49+00')[1::-1])
            self.assertEqual([2, 4], [call.args[1] for call in asked.call_args_list])


class Choice(unittest.TestCase):
    early, left, own = backup('early', 1, 90, 5), backup('left', 1, 110, 9), backup('own', 3, 250, 90)

    def choose(self, timeline, time=None, lsn=None):
        return path.choose([self.early, self.left, self.own], timeline, HISTORIES.get(timeline, []), time, lsn)

    def test_a_backup_of_the_part_that_was_left_leads_nowhere(self):
        self.assertEqual([True, False, True], [path.leads_to(b, 3, HISTORIES[3]) for b in (self.early, self.left, self.own)])

    def test_it_is_the_newest_before_the_target(self):
        self.assertEqual(self.own, self.choose(3))
        self.assertEqual(self.early, self.choose(3, time=85))
        self.assertEqual(self.own, self.choose(3, time=91))
        self.assertEqual(self.early, self.choose(3, time=90.9))
        self.assertEqual(self.early, self.choose(3, lsn=249))
        self.assertEqual(self.own, self.choose(3, lsn=250))
        self.assertEqual(self.left, self.choose(1))
        self.assertIsNone(self.choose(3, time=5.5))

    def test_a_restore_point_is_where_its_newest_note_says(self):
        notes = {f"restore-point-{'é'.encode().hex()}": '0/30 2026-11-30 10:41:58.123'}
        self.assertEqual(0x30, path.position_of('é', [backup('a', 1, 1, 1, annotations=notes), self.own]))
        self.assertIsNone(path.position_of('e', [backup('a', 1, 1, 1, annotations=notes)]))


class Plan(unittest.TestCase):
    """Of one repository or two: what each holds, or why it cannot be read."""

    good, bad = backup('20261130-100000F', 1, 90, 1000), backup('20261201-100000F', 1, 190, 2000, damaged=True)

    def plan(self, *answers, kind='', target='', label='', free=10 << 30, excluded=()):
        names = {number + 1: f'backup-{number + 1}' for number in range(len(answers))}
        patches = {
            'known': mock.Mock(return_value=names),
            'pgbackrest': mock.Mock(),
            'server_version': mock.Mock(return_value='17.6'),
            'archive_of': lambda held: path.Archive(
                'archive', held.archives[0].last, {2: [Switch(1, 200, PROMOTION)]} if held.archives[0].last[7] == '2' else {}
            ),
        }
        space = mock.Mock(f_bavail=free, f_frsize=1)
        with mock.patch.multiple(path, **patches), mock.patch.object(path.contents, 'read', side_effect=answers), \
                mock.patch.object(path.os, 'statvfs', return_value=space):
            return path.plan(kind, target, label, excluded)

    def refuses(self, words, *answers, mistaken=False, **arguments):
        with self.assertRaises(path.NoWay) as refused:
            self.plan(*answers, **arguments)
        self.assertIn(words, refused.exception.args[0])
        self.assertEqual(mistaken, isinstance(refused.exception, path.Mistaken))

    def test_a_backup_with_damaged_pages_is_taken_only_by_its_label(self):
        held = holdings(self.good, self.bad)
        self.assertEqual((self.good.label, False), tuple(self.plan(held)[key] for key in ('backup', 'damaged')))
        asked = self.plan(held, kind='immediate', label=self.bad.label)
        self.assertEqual((self.bad.label, True), (asked['backup'], asked['damaged']))
        self.refuses('corrupt pages', holdings(self.bad))

    def chain(self, **annotations):
        """A good full backup, then a full backup with these annotations and a differential backup that depends on it."""
        full = backup('F2', 1, 190, 2000, annotations={key.replace('_', '-'): reason for key, reason in annotations.items()})
        return holdings(self.good, full, backup('F2_D', 1, 290, 3000)._replace(references=('F2',))).annotated({})

    def test_a_bad_backup_and_its_dependents_are_skipped_and_reported(self):
        plan = self.plan(self.chain(bad_files='a file is corrupt'))
        self.assertEqual((self.good.label, ''), (plan['backup'], plan['bad']))
        self.assertEqual(
            [('F2_D', 'it depends on the bad backup F2'), ('F2', 'a file is corrupt')],
            [(s['backup'], s['reason']) for s in plan['skipped']]
        )
        before = self.plan(self.chain(bad_files='a file is corrupt'), kind='time', target='1970-01-01 00:20:00+00')
        self.assertEqual([], before['skipped'])
        self.assertEqual('a file is corrupt', self.plan(self.chain(bad_files='a file is corrupt'), kind='immediate', label='F2')['bad'])

    def test_a_dependent_backup_does_not_need_the_wal_of_its_reference(self):
        self.assertEqual('F2_D', self.plan(self.chain(bad_wal='WAL is missing'))['backup'])

    def test_excluded_backups_are_skipped_until_none_is_left(self):
        self.assertEqual('F2', self.plan(self.chain(), excluded=('F2_D',))['backup'])
        self.assertEqual(self.good.label, self.plan(self.chain(), excluded=('F2',))['backup'])
        self.refuses('F2: its restore failed', self.chain(), excluded=('F2', self.good.label))

    def test_a_backup_whose_data_failed_a_check_is_the_last_resort(self):
        held = self.chain(bad_data='an index is corrupt')
        self.assertEqual(self.good.label, self.plan(held)['backup'])
        plan = self.plan(held, excluded=(self.good.label, 'F2_D'))
        self.assertEqual(('F2', 'an index is corrupt'), (plan['backup'], plan['bad']))

    def test_the_archive_that_reaches_furthest_is_followed_and_the_first_of_equals(self):
        ahead = holdings(self.good, newest='000000010000000000000007')
        # On a later timeline, and not as far.
        behind = holdings(self.good, newest='000000020000000000000005')
        self.assertEqual('backup-2', self.plan(behind, ahead)['repository'])
        self.assertEqual('backup-1', self.plan(ahead, ahead)['repository'])
        for both in ((behind, ahead), (ahead, behind)):
            self.assertEqual(2, self.plan(*both)['last_timeline'])

    def test_the_end_of_the_archive_is_not_known_while_a_repository_cannot_be_read(self):
        held, away = holdings(self.good), Unreadable('no route to host')
        self.refuses('backup-2 could not be read, and its archive may contain the most recent WAL: no route', held, away)
        self.assertEqual('backup-1', self.plan(held, away, kind='time', target='1970-01-01 01:00:00+00')['repository'])
        self.refuses('backup-1 could not be read', away, kind='time', target='1970-01-01 01:00:00+00')
        self.refuses('contains a backup', holdings())

    def test_repositories_of_different_clusters_are_not_mixed(self):
        self.refuses('backup-1 (system ID 1), backup-2 (system ID 2)', holdings(self.good), holdings(self.good, system=2))

    def test_what_cannot_be_meant_says_what_there_is(self):
        held = holdings(self.good)
        self.refuses('before the end of the oldest backup, 1970-01-01 00:16:40 UTC', held, kind='time', target='1970-01-01 00:16:40+00',
                     mistaken=True)
        self.refuses('contains backup 2020', held, kind='immediate', label='2020', mistaken=True)

    def test_another_version_of_postgresql_reads_nothing(self):
        self.refuses('PostgreSQL 16, but this server runs 17.6', holdings(self.good, version='16'))

    def test_a_restore_needs_room_for_the_backup_and_its_wal(self):
        wal = (7 << 24) - self.good.begin
        self.assertEqual('backup-1', self.plan(holdings(self.good), free=1000 + wal)['repository'])
        self.refuses('0.1 GB free', holdings(self.good), free=999 + wal)


if __name__ == '__main__':
    unittest.main()
