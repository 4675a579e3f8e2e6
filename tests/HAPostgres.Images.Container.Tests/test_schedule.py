"""When backups are taken, and for how long they are kept."""
import calendar
import os
import random
import subprocess
import time
import unittest

from hapg_agent.common.wal import file_name as wal_name
from hapg_agent.repository import schedule as backup_schedule
from hapg_agent.repository import inventory
from hapg_agent.repository.contents import BAD_DATA, BAD_FILES, MISSING, NO_BACKUP, OK
from hapg_agent.repository.contents import Archive, Backup, Database, Holdings, Switch, Unreadable, leads_to
from hapg_agent.repository.retention import Retention, Room, missing_room, size_of, unneeded
from hapg_agent.repository.schedule import Due, due, gaps, options_of, step
from hapg_agent.repository.service import NotDone

HOUR, DAY = 3600, 86400


def at(text):
    return calendar.timegm(time.strptime(text, '%Y-%m-%d %H:%M'))


def backup(label, start, stop=None, kind='full', damaged=False, database=1, timeline=1, begin=None, end=None, size=1000, stored=100):
    """One whose positions in the WAL are those of its times, where they are not stated."""
    stop = start + 60 if stop is None else stop
    begin, end = start if begin is None else begin, stop if end is None else end
    return Backup(1, label, kind, start, stop, database, timeline, begin, end, damaged, size, stored, {})


def held(*backups, database=1, state=OK):
    return Holdings({1: state}, [Database(1, n, 7, '17') for n in range(1, database + 1)], sorted(backups, key=lambda b: b.stop), [])


class DueTimes(unittest.TestCase):
    daily = {'full': '0 1 * * 0', 'diff': '0 1 * * *', 'incr': ''}
    full = backup('a', at('2026-11-29 01:00'))

    def check(self, expected, backups, now, schedule=None):
        self.assertEqual(expected, due(held(*backups), schedule or self.daily, at(now)))

    def test_the_first_one_is_a_full_one_at_once(self):
        self.check(Due('full', None), [], '2026-11-30 10:00')
        # One that no full backup comes before cannot be restored.
        self.check(Due('full', None), [backup('x', at('2026-11-30 09:00'), kind='incr')], '2026-11-30 10:00')
        upgraded = held(self.full, database=2)
        self.assertEqual(Due('full', None), due(upgraded, self.daily, at('2026-11-30 00:59')))

    def test_others_are_due_at_their_times(self):
        since = at('2026-11-30 01:00')
        self.check(None, [self.full], '2026-11-30 00:59')
        self.check(Due('diff', since), [self.full], '2026-11-30 01:00')
        self.check(Due('diff', since), [self.full], '2026-11-30 10:00')
        self.check(None, [self.full, backup('b', since, kind='diff')], '2026-12-01 00:59')
        # Away for a week: one full backup catches up with all of it.
        self.check(Due('full', at('2026-12-06 01:00')), [self.full], '2026-12-08 10:00')
        self.check(Due('incr', at('2026-11-29 06:00')), [self.full], '2026-11-29 06:00', {'full': '', 'diff': '', 'incr': '0 */6 * * *'})
        self.check(None, [self.full], '2030-01-01 00:00', {'full': '', 'diff': '', 'incr': ''})

    def test_one_with_damaged_pages_was_taken(self):
        damaged = backup('b', at('2026-12-06 01:00'), damaged=True)
        self.check(None, [self.full, damaged], '2026-12-06 10:00')
        self.check(None, [damaged], '2026-12-06 10:00')

    def test_what_builds_on_damaged_pages_reads_all_files(self):
        good, bad = backup('a', 1), backup('b', 100, damaged=True)
        between = backup('b_i', 200, kind='incr')
        self.assertEqual([], options_of(held(good, bad), 'full'))
        self.assertEqual((['--delta'], ['--delta']), (options_of(held(good, bad), 'incr'), options_of(held(good, bad), 'diff')))
        self.assertEqual(([], ['--delta']), (options_of(held(good, bad, between), 'incr'), options_of(held(good, bad, between), 'diff')))
        self.assertEqual([], options_of(held(bad, backup('c', 300)), 'diff'))
        self.assertEqual([], options_of(held(), 'incr'))


class Kept(unittest.TestCase):
    weekly = [backup(f'{day:02}', at(f'2026-11-{day:02} 01:00')) for day in (1, 8, 15, 22, 29)]
    now = at('2026-11-30 10:00')

    def check(self, expected, backups, full, days=None, histories=None, **more):
        self.assertEqual(expected, unneeded(held(*backups, **more), histories or {}, Retention(full, days), self.now))

    def test_so_many_as_are_stated(self):
        self.check(['01'], self.weekly, 4)
        self.check([], self.weekly, 5)
        self.check([], self.weekly, 6)
        self.check(['01', '08', '15', '22'], self.weekly, 1)

    def test_those_that_reach_so_many_days_back(self):
        self.check(['01'], self.weekly, 4, 7)
        # 14 days back is between the 15th and the 22nd: those since, and the one before.
        self.check(['01', '08'], self.weekly, 1, 14)
        self.check([], self.weekly, 1, 60)

    def test_what_builds_on_one_stays_with_it(self):
        increments = [backup('08'.ljust(16, '.') + '_i', at('2026-11-12 01:00'), kind='incr')]
        self.check(['01', '08'], self.weekly + increments, 3)

    def test_damaged_ones_count_for_nothing_and_only_the_newest_stays(self):
        bad = [backup(f'bad{hour}', at(f'2026-11-30 0{hour}:00'), damaged=True) for hour in (2, 3, 4)]
        self.check(['01', '08', '15', 'bad2', 'bad3'], self.weekly + bad, 2)
        self.check(['bad2', 'bad3'], self.weekly[:2] + bad, 2)
        # Once a good one follows, none of them.
        self.check(['01', '08', '15', '22', 'bad2', 'bad3', 'bad4'], [*self.weekly, *bad, backup('new', self.now - 60, self.now)], 2)
        # Without a good one as many as are to be kept.
        self.check(['bad2'], bad, 2)
        self.check([], bad, 3)

    def test_a_good_one_on_a_damaged_one_keeps_it(self):
        bad = backup('20261130-020000F', at('2026-11-30 02:00'), damaged=True)
        mended = backup('20261130-020000F_20261130-030000I', at('2026-11-30 03:00'), kind='incr')
        newer = backup('new', at('2026-11-30 04:00'), damaged=True)
        self.check(['01', '08', '15', '22'], [*self.weekly, bad, mended, newer], 1)

    def test_one_that_leads_to_a_timeline_of_now_stays(self):
        # A restore went back behind the newest one, to a time after the 15th; then the next one was taken.
        fork = {2: [Switch(1, at('2026-11-20 00:00'), 'before 2026-11-20')]}
        after = backup('30', at('2026-11-30 05:00'), timeline=2, begin=at('2026-11-20 01:00'), end=at('2026-11-20 02:00'))
        self.check(['01', '08', '22'], [*self.weekly, after], 2, histories=fork)
        # And goes when all that is promised is on that timeline.
        later = backup('31', at('2026-11-30 06:00'), timeline=2, begin=at('2026-11-20 03:00'), end=at('2026-11-20 04:00'))
        self.check(['01', '08', '15', '22', '29'], [*self.weekly, after, later], 2, histories=fork)
        # A promotion leaves nothing behind.
        promoted = {2: [Switch(1, at('2026-11-30 01:00'), 'no recovery target specified')]}
        self.check(['01', '08', '15', '22'], [*self.weekly, backup('30', at('2026-11-30 05:00'), timeline=2)], 2, histories=promoted)

    def test_a_timeline_whose_history_is_not_archived_loses_nothing(self):
        unknown = backup('25', at('2026-11-25 01:00'), timeline=2, damaged=True)
        self.check(['01', '08', '15', '25'], [*self.weekly, unknown], 1, 3)

    def test_those_of_another_database_cluster_stay_until_the_new_one_has_its_own(self):
        new = [backup(f'n{hour}', at(f'2026-11-30 0{hour}:00'), database=2) for hour in (2, 3)]
        self.check([], self.weekly + new[:1], 2, database=2)
        self.check(['01', '08', '15', '22', '29'], self.weekly + new, 2, database=2)
        self.check([], self.weekly + new, 2, 7, database=2)


class RoomForBackups(unittest.TestCase):
    def test_a_backup_needs_what_the_last_of_its_kind_took(self):
        some = held(backup('a', 1, size=1000, stored=100), backup('b', 100, kind='incr', size=2000, stored=7))
        # The database has doubled since.
        self.assertEqual((200, 7, 0), (size_of(some, 'full'), size_of(some, 'incr'), size_of(some, 'diff')))
        self.assertEqual(0, size_of(held(), 'full'))

    def test_wal_comes_first(self):
        some = held(backup('a', 1, size=1, stored=30 << 20))
        disk = 1000 << 20
        self.assertEqual('', missing_room(some, 'full', Room(80 << 20, disk)))
        text = missing_room(some, 'full', Room((80 << 20) - 1, disk))
        for part in ('30 MB are needed', '80 MB are free', '50 MB are reserved'):
            self.assertIn(part, text)
        self.assertEqual('', missing_room(some, 'full', None))
        self.assertEqual(4 << 30, Room(0, 1 << 50).spare)


class Gaps(unittest.TestCase):
    """Of an archive by timelines and numbers of its files; each was archived long ago but those with a time."""

    def check(self, expected, *files):
        names = {f'/{t:08X}00000000/{wal_name(t, n)}-{"a" * 40}.zst': {'time': time[0] if time else 0} for t, n, *time in files}
        self.assertEqual([(wal_name(*first), wal_name(*last)) for first, last in expected], gaps(names, 1000))

    def test_files_between_others_are_missed(self):
        self.check([])
        self.check([], (1, 254), (1, 255), (1, 256))
        self.check([((1, 3), (1, 4))], (1, 1), (1, 2), (1, 5))
        # Sent several at once: the one before may still come.
        self.check([], (1, 1), (1, 3, 950))
        self.assertEqual('000000020000000100000000', wal_name(2, 256))

    def test_a_timeline_begins_where_the_one_before_ends(self):
        # In a file that the one before has, or in the next; or what it had last is lost.
        self.check([], (1, 1), (1, 2), (2, 2), (2, 3))
        self.check([], (1, 1), (1, 2), (2, 3))
        self.check([((2, 3), (2, 4))], (1, 1), (1, 2), (2, 5))
        # After a restore to an earlier time, files of the timeline that was left are ahead of the new one.
        self.check([], (1, 1), (1, 2), (1, 3), (1, 4), (2, 2), (2, 3))


class World:
    """A cluster with one repository, and a clock of its own. One byte of WAL is written each second."""

    def __init__(self, chance):
        self.chance = chance
        self.time = 0
        self.lives = [(0, 1, 0)]  # Since when the cluster was on which timeline, and where that began.
        self.past = {}
        self.created = False
        self.backups, self.all = [], []
        self.wal_since = (1, 0)
        self.readable, self.damaged, self.other_data = True, False, 0
        self.taken, self.restores = [], []
        self.cleared = self.verifications = 0
        self.result, self.running, self.copy = None, False, 0
        self.inventory, self.inventories, self.expired = None, [], []

    # What the schedule does with a repository.

    def now(self):
        return self.time

    def read(self):
        if not self.readable:
            raise Unreadable('no route')
        return held(*self.backups, state=MISSING if not self.created else OK if self.backups else NO_BACKUP)._replace(
            archives=[Archive(1, '17-1', 1, '', '')]
        )

    def track(self, held, retention):
        self.inventory = inventory.compare(self.inventory, held, retention, self.time, lambda: self.expired)
        self.inventories.append((self.time, self.inventory))

    def histories(self, _):
        return self.past

    def room(self):
        return Room(self.free(), 10000)

    def free(self):
        return 10000 - sum(b.stored for b in self.backups) - self.other_data - self.copy

    def create(self):
        assert self.readable and not self.created
        self.created = True

    def backup(self, kind, options):
        assert self.readable, 'a backup into a repository that cannot be read'
        if self.chance.random() < 0.1:
            raise subprocess.CalledProcessError(1, ['pgbackrest', 'backup'])
        start, begin = self.time, self.position(self.time)
        self.time += self.chance.randrange(60, 3 * HOUR)
        label = f'{start:016}'
        base = [b for b in self.backups if kind == 'incr' or b.kind == 'full']
        damaged = self.damaged
        if kind != 'full':
            label = f'{base[-1].full}_{label}'
            damaged = damaged or base[-1].damaged and '--delta' not in options
        new = backup(
            label, start, self.time, kind, damaged, timeline=self.lives[-1][1], begin=begin, end=self.position(self.time),
            stored={'full': 100, 'diff': 30, 'incr': 10}[kind],
        )
        assert new.stored <= self.free(), 'a backup without room'
        self.backups.append(new)
        self.all.append(new)
        self.taken.append(kind)

    def damaged_files(self, _):
        return []

    def expire(self, label, remaining):
        assert self.readable, 'a backup of a repository that cannot be read is deleted'
        self.expired.append(label)
        self.backups = [b for b in self.backups if b.full != label]
        fulls = [b for b in self.backups if b.kind == 'full']
        assert fulls and len(fulls) == remaining
        # pgBackRest compares the names of files, which begin with the timeline.
        self.wal_since = (fulls[0].timeline, fulls[0].begin)

    def clear(self):
        self.cleared += 1

    def reserve(self):
        pass

    def publish(self, _):
        pass

    def verified(self):
        return self.result

    def verifying(self):
        return self.running

    def verify(self):
        self.verifications += 1

    def discard_copy(self):
        self.copy = 0

    def mark(self, index, key=BAD_FILES):
        self.backups[index] = self.backups[index]._replace(faults=((key, 'why'),))

    # What happens to the cluster.

    def life(self, time):
        return next(life for life in reversed(self.lives) if life[0] <= time)

    def position(self, time):
        since, _, begin = self.life(time)
        return begin + time - since

    def branch(self, time, reason):
        """Begins a timeline where the cluster was at a time."""
        _, parent, _ = self.life(time)
        new, end = max(timeline for _, timeline, _ in self.lives) + 1, self.position(time)
        self.past[new] = [*self.past.get(parent, []), Switch(parent, end, reason)]
        self.time += 60
        self.lives.append((self.time, new, end))

    def way(self, backups, time, wal_since=(0, 0)):
        """Whether a time can be restored from one of these, with the WAL from there on."""
        _, timeline, _ = self.life(time)
        return any(
            not b.damaged
            and b.stop < time
            and leads_to(b, timeline, self.past.get(timeline, []))
            and (b.timeline, b.begin) >= wal_since
            for b in backups
        )


class Steps(unittest.TestCase):
    """What one look does, each with a full backup that is due every day."""

    def setUp(self):
        self.previous, backup_schedule.previous = backup_schedule.previous, lambda every, now: now // every * every
        self.world = World(random.Random(1))
        # No backup fails by chance.
        self.world.chance.random = lambda: 1
        self.world.time = 10 * DAY
        self.look()

    def tearDown(self):
        backup_schedule.previous = self.previous

    def look(self, kept=2, days=0, verify=0):
        self.world.time += days * DAY
        step(self.world, {'full': DAY, 'diff': 0, 'incr': 0, 'verify': verify}, Retention(kept, None))

    def test_a_stanza_is_made_where_there_is_none(self):
        self.assertTrue(self.world.created and self.world.taken == ['full'])
        self.world.backups.clear()
        self.look()
        self.assertEqual(['full'] * 2, self.world.taken)

    def test_nothing_is_done_with_a_repository_that_cannot_be_read(self):
        self.world.readable = False
        self.assertRaises(Unreadable, self.look, days=1)
        self.assertEqual(['full'], self.world.taken)

    def test_a_shorter_retention_frees_a_full_disk_while_a_backup_is_due(self):
        self.look(days=1)
        newest = self.world.backups[-1]
        self.world.other_data = 9800
        self.assertRaisesRegex(NotDone, 'full backup: .* are needed', self.look, kept=1, days=1)
        self.assertEqual(([newest], 1), (self.world.backups, self.world.cleared))

    def test_a_disk_with_room_keeps_what_an_interrupted_backup_left(self):
        self.assertEqual(0, self.world.cleared)

    def test_only_a_backup_without_damaged_pages_is_verified(self):
        self.world.damaged = True
        self.world.backups.clear()
        self.look(verify=DAY)
        self.assertEqual(0, self.world.verifications)
        self.world.damaged = False
        self.look(days=1, verify=DAY)
        self.assertEqual(1, self.world.verifications)

    def test_a_broken_backup_is_replaced_at_once_and_the_good_one_before_it_stays(self):
        self.look(days=1)
        self.world.mark(1)
        first, bad = self.world.backups
        self.look()
        self.look()
        self.assertEqual((['full'] * 3, [first, bad]), (self.world.taken, self.world.backups[:2]))
        # The bad backup expires when a good one of its age would.
        self.look(days=1)
        self.assertEqual(self.world.all[2:], self.world.backups)

    def test_a_backup_whose_data_is_bad_is_not_replaced_and_expires_no_good_one(self):
        good = self.world.backups[0]
        for _ in range(4):
            self.world.time += DAY
            self.world.backup('full', [])
            self.world.mark(-1, BAD_DATA)
            self.look(kept=1)
        self.assertEqual((5, [good.label, self.world.all[-1].label]), (len(self.world.taken), [b.label for b in self.world.backups]))

    def test_a_full_repository_deletes_the_broken_backup_to_replace_it(self):
        self.look(days=1)
        self.world.mark(1)
        first = self.world.backups[0]
        self.world.other_data = 9250
        self.look()
        self.assertEqual([first, self.world.all[2]], self.world.backups)

    def test_a_full_repository_without_a_good_backup_deletes_nothing_and_is_still_verified(self):
        self.world.other_data = 9800
        self.assertRaises(NotDone, self.look, days=1, verify=DAY)
        self.assertEqual(1, self.world.verifications)
        self.world.mark(0)
        self.assertRaises(NotDone, self.look, kept=1)
        self.assertEqual(1, len(self.world.backups))

    def test_a_running_verification_delays_retention_but_no_backup(self):
        self.world.running = True
        self.look(kept=1, days=1, verify=DAY)
        self.assertEqual((2, 0), (len(self.world.backups), self.world.verifications))
        self.world.running = False
        self.look(kept=1)
        self.assertEqual(1, len(self.world.backups))

    def test_the_copy_of_a_verification_gives_way_to_a_due_backup(self):
        self.world.running, self.world.copy = True, 9350
        self.look()
        self.assertEqual(9350, self.world.copy)
        self.look(days=1)
        self.assertEqual((['full'] * 2, 0), (self.world.taken, self.world.copy))

    def test_lost_wal_causes_one_differential_backup(self):
        self.world.result = {'ok': False, 'started': self.world.time, 'ended': self.world.time + 1, 'replace': True}
        self.world.time += 2
        self.look()
        self.look()
        self.assertEqual(['full', 'diff'], self.world.taken)

    def test_an_inconclusive_verification_is_repeated_after_a_pause(self):
        now = self.world.time
        self.world.result = {'ok': False, 'conclusive': False, 'started': now, 'ended': now + 600}
        self.world.time = now + 6599
        self.look(verify=DAY)
        self.assertEqual(0, self.world.verifications)
        self.world.time += 1
        self.look(verify=DAY)
        self.assertEqual(1, self.world.verifications)


class Told(unittest.TestCase):
    """What Prometheus gets of a repository."""
    schedule = {'full': '0 1 * * 0', 'diff': '0 1 * * *', 'incr': '', 'verify': '0 3 * * 0'}
    now = at('2026-11-30 10:00')
    full = backup('a', at('2026-11-29 01:00'))
    proof = {'ok': True, 'started': at('2026-11-29 03:00'), 'ended': at('2026-11-29 05:00'), 'recoveredAt': at('2026-11-29 03:30')}

    def told(self, held, last):
        lines = backup_schedule.metrics(held, held and self.now - 5, last, self.schedule, self.now)
        return {name: float(value) for name, value in (line.split() for line in lines if not line.startswith('#'))}

    def test_all_that_is_known(self):
        damaged = backup('c', at('2026-11-30 02:00'), damaged=True)
        differential = backup('b', at('2026-11-29 02:00'), kind='diff')
        self.assertEqual(
            {
                'hapostgres_backup_end_time_seconds{kind="full"}': self.full.stop,
                'hapostgres_backup_end_time_seconds{kind="any"}': differential.stop,
                'hapostgres_repository_read_time_seconds{}': self.now - 5,
                'hapostgres_restore_duration_seconds{}': 1800,
                'hapostgres_verification_end_time_seconds{}': self.proof['ended'],
                'hapostgres_verification_passed{}': 1,
            },
            self.told(held(self.full, differential, damaged), self.proof)
        )

    def test_what_is_due(self):
        told = self.told(held(self.full), {**self.proof, 'ok': False, 'started': at('2026-11-22 03:00')})
        self.assertEqual(at('2026-11-30 01:00'), told['hapostgres_due_time_seconds{of="backup"}'])
        self.assertEqual(at('2026-11-29 03:00'), told['hapostgres_due_time_seconds{of="verification"}'])
        self.assertEqual(0, told['hapostgres_verification_passed{}'])

    def test_an_inconclusive_verification_neither_passes_nor_fails_and_stays_due(self):
        unknown = {'ok': False, 'conclusive': False, 'started': self.now - 9, 'ended': self.now, 'inconclusiveSince': 7}
        self.assertNotIn('hapostgres_verification_passed{}', self.told(held(self.full), unknown))
        for ok in (True, False):
            told = self.told(held(self.full), {**unknown, 'previous': {**self.proof, 'ok': ok}})
            self.assertEqual((ok, 7), (told['hapostgres_verification_passed{}'], told['hapostgres_due_time_seconds{of="verification"}']))

    def test_what_was_not_read_is_no_zero(self):
        self.assertEqual({}, self.told(None, None))
        self.assertEqual({'hapostgres_repository_read_time_seconds{}': self.now - 5}, self.told(held(), None))


class AnyHistory(unittest.TestCase):
    """Random sequences of days, faults and changes. HAPG_SEED repeats one, HAPG_SEQUENCES is how many there are."""

    def test_what_is_promised_can_be_restored_and_nothing_else_is_kept(self):
        seeds = [int(os.environ['HAPG_SEED'])] if 'HAPG_SEED' in os.environ else [
            random.randrange(1 << 32) for _ in range(int(os.environ.get('HAPG_SEQUENCES', '1000')))
        ]
        previous, backup_schedule.previous = backup_schedule.previous, lambda every, now: now // every * every
        say, backup_schedule.say = backup_schedule.say, lambda _: None
        try:
            for seed in seeds:
                try:
                    self.sequence(random.Random(seed))
                except Exception as fault:
                    raise AssertionError(f'HAPG_SEED={seed}') from fault
        finally:
            backup_schedule.previous, backup_schedule.say = previous, say

    def sequence(self, chance):
        world = World(chance)
        schedule, retention = self.settings(chance)
        promised = 0
        for _ in range(60):
            event = chance.random()
            if event < 0.05:
                world.readable = not world.readable
            elif event < 0.1:
                world.damaged = not world.damaged
            elif event < 0.15:
                world.other_data = 0 if world.other_data else chance.randrange(9000, 10000)
            elif event < 0.25:
                world.branch(world.time, 'no recovery target specified')
            elif event < 0.3:
                target = chance.randrange(promised, world.time + 1)
                if world.way(world.backups, target):
                    world.branch(target, 'before a time')
                    world.restores.append(world.time)
                    world.inventory = next((kept for time, kept in reversed(world.inventories) if time <= target), None)
            elif event < 0.35:
                schedule, retention = self.settings(chance)
            world.time += chance.randrange(HOUR, 2 * DAY)
            world.taken.clear()
            began, done = world.time, False
            try:
                step(world, schedule, retention)
                done = True
            except (NotDone, Unreadable, subprocess.CalledProcessError):
                pass
            self.assertLessEqual(len(world.taken), 1)
            self.assertEqual([], world.inventory.lost if world.inventory else [])
            promised = self.promise(world, retention, promised)
            for time in {promised + 1, world.time, *(t + 1 for t, _, _ in world.lives), *(chance.randrange(world.time) for _ in range(5))}:
                if promised < time <= world.time and world.way(world.all, time):
                    assert world.way(world.backups, time, world.wal_since), f'{time} of {world.time} is lost, promised since {promised}'
            if done:
                self.assertIsNone(due(world.read(), schedule, began))
                self.bounded(world, retention)

    def settings(self, chance):
        every = chance.choice((DAY, 3 * DAY, 7 * DAY))
        return (
            {'full': every, 'diff': chance.choice((0, DAY)), 'incr': chance.choice((0, 6 * HOUR)), 'verify': 0},
            Retention(chance.randrange(1, 5), chance.choice((None, None, 3, 14))),
        )

    def promise(self, world, retention, before):
        """Since when all can be restored. A longer retention brings nothing back."""
        ends = [b.stop for b in world.all if b.kind == 'full' and not b.damaged]
        if len(ends) < retention.full:
            return before
        since = ends[-retention.full]
        return max(before, since if retention.days is None else min(since, world.time - retention.days * DAY))

    def bounded(self, world, retention):
        """As many as are stated, or are younger; one before those, one with damaged pages, and one for each restore since."""
        fulls = [b for b in world.backups if b.kind == 'full']
        good = [b for b in fulls if not b.damaged]
        since = 0 if len(good) < retention.full else good[-retention.full].stop
        if retention.days is not None:
            since = min(since, world.time - retention.days * DAY)
        younger = {b.full for b in world.backups if b.stop >= since and not b.damaged}
        # A restore counts until a backup has followed it that is as old as what is promised.
        followed = max((b.stop for b in world.backups if b.stop <= since), default=0)
        restores = sum(1 for time in world.restores if time >= followed)
        self.assertLessEqual(len(fulls), len(younger) + 2 + (0 if good else retention.full) + restores)


if __name__ == '__main__':
    unittest.main()
