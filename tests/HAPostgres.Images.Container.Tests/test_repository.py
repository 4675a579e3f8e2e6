"""What `pgbackrest info` writes, as it was seen of version 2.55.1, and what repository.contents makes of it."""
import copy
import json
import unittest

from hapg_agent.common import wal
from hapg_agent.repository.contents import NO_BACKUP, OK, Archive, DamagedFile, Switch, Unreadable
from hapg_agent.repository.contents import damage, leads_to, parse, position, switches

FULL = {
    'archive': {'start': '000000010000000000000002', 'stop': '000000010000000000000002'},
    'backrest': {'format': 5, 'version': '2.55.1'},
    'database': {'id': 1, 'repo-key': 1},
    'error': False,
    'info': {'delta': 23421995, 'repository': {'delta': 3052776, 'delta-map': 24768, 'size-map': 24768}, 'size': 23421995},
    'label': '20261223-154421F',
    'lsn': {'start': '0/2000028', 'stop': '0/2000120'},
    'prior': None,
    'reference': None,
    'timestamp': {'start': 1798040661, 'stop': 1798040664},
    'type': 'full',
}

STANZA = {
    'archive': [{'database': {'id': 1, 'repo-key': 1}, 'id': '17-1', 'max': '000000010000000000000004', 'min': '000000010000000000000001'}],
    'backup': [FULL],
    'cipher': 'aes-256-cbc',
    'db': [{'id': 1, 'repo-key': 1, 'system-id': 7722525820962148373, 'version': '17'}],
    'name': 'orders',
    'repo': [{'cipher': 'aes-256-cbc', 'key': 1, 'status': {'code': 0, 'message': 'ok'}}],
    'status': {'code': 0, 'lock': {'backup': {'held': False}}, 'message': 'ok'},
}


def changed(value, **changes):
    return {**copy.deepcopy(value), **changes}


def answer(**changes):
    return json.dumps([changed(STANZA, **changes)])


def state(code, message='', key=1):
    return {'cipher': 'none', 'key': key, 'status': {'code': code, 'message': message}}


class Parse(unittest.TestCase):
    def test_a_backup_says_all_that_a_restore_needs(self):
        held = parse(answer())
        (backup,) = held.backups
        self.assertEqual(('20261223-154421F', 'full', 1798040661, 1798040664), (backup.label, backup.kind, backup.start, backup.stop))
        self.assertEqual((1, 0x2000028, 0x2000120), (backup.timeline, backup.begin, backup.end))
        self.assertEqual((23421995, 3052776, False), (backup.size, backup.stored, backup.damaged))
        self.assertEqual({1: OK}, held.states)
        self.assertEqual([Archive(1, '17-1', 1, '000000010000000000000001', '000000010000000000000004')], held.archives)
        self.assertEqual(7722525820962148373, held.databases[0].system_id)

    def test_only_what_pgbackrest_has_seen_to_be_empty_is_empty(self):
        for code in range(1, 100):
            with self.subTest(code=code):
                text = answer(repo=[state(code, 'why')], backup=[], archive=[], db=[])
                if code in (1, 2, 3):
                    self.assertEqual(({1: code}, []), (parse(text).states, parse(text).backups))
                else:
                    self.assertRaisesRegex(Unreadable, 'repository 1: why', parse, text)

    def test_one_of_several_that_cannot_be_read_hides_none(self):
        self.assertEqual({1: OK, 2: NO_BACKUP}, parse(answer(repo=[state(0), state(2, key=2)])).states)
        self.assertRaisesRegex(Unreadable, 'repository 2: no route', parse, answer(repo=[state(0), state(99, 'no route\nHINT', key=2)]))

    def test_a_failed_tls_connection_is_not_reported_as_corruption(self):
        message = '[CryptoError] unable to verify certificate presented by backup:8432: [10] certificate has expired'
        self.assertRaisesRegex(Unreadable, 'certificate has expired', parse, answer(repo=[state(99, message)]))

    def test_another_passphrase_is_named(self):
        for message in ('[FormatError] unable to load', '[CryptoError] unable to flush'):
            self.assertRaisesRegex(Unreadable, 'backup_passphrase', parse, answer(repo=[state(99, message)]))
        # With the first bytes of the file, as they are.
        text = answer(repo=[state(99, '[FormatError] invalid checksum BYTES')]).replace('BYTES', '\x0b\ufffd')
        self.assertRaisesRegex(Unreadable, 'backup_passphrase', parse, text)

    def test_what_is_no_list_of_backups_is_no_empty_one(self):
        for text in ('', 'killed', '{}', '[]', '[{}]', '[1]', answer(repo=[]), json.dumps([STANZA, STANZA]), answer(backup=[{}])):
            with self.subTest(text=text[:20]):
                self.assertRaises(Unreadable, parse, text)

    def test_only_whole_backups_of_the_newest_database_cluster_are_restored_from(self):
        def backup(label, id, stop, **more):
            return changed(FULL, label=label, database={'id': id, 'repo-key': 1}, timestamp={'start': 1, 'stop': stop}, **more)

        backups = [backup('bad', 2, 9, error=True), backup('newer', 2, 5), backup('upgraded', 1, 3), backup('older', 2, 4, error=None)]
        held = parse(answer(backup=backups, db=[{**STANZA['db'][0], 'id': id} for id in (1, 2)]))
        self.assertEqual(['upgraded', 'older', 'newer', 'bad'], [b.label for b in held.backups])
        self.assertEqual(['older', 'newer'], [b.label for b in held.restorable])
        self.assertEqual((2, None), (held.current, parse(answer(db=[], backup=[])).current))

    def test_an_incremental_backup_needs_its_full_one(self):
        incremental = changed(FULL, label='20261223-154421F_20261223-160000I', type='incr', annotation={'note': 'x'})
        (backup,) = parse(answer(backup=[incremental])).backups
        self.assertEqual(('20261223-154421F', {'note': 'x'}), (backup.full, backup.annotations))

    def test_an_archive_without_wal_is_none(self):
        self.assertEqual([], parse(answer(archive=[{**STANZA['archive'][0], 'min': None, 'max': None}])).archives)

    def test_a_position_has_two_halves(self):
        self.assertEqual((0x2000120, 0x5_0000_00A0), (position('0/2000120'), position('5/A0')))


class Timelines(unittest.TestCase):
    def test_a_history_names_the_ends_of_earlier_timelines(self):
        text = '1\t0/3000000\tno recovery target specified\n\n2\t0/5000000\tbefore 2026-11-30 10:42:00+00\n'
        self.assertEqual(
            [Switch(1, 0x3000000, 'no recovery target specified'), Switch(2, 0x5000000, 'before 2026-11-30 10:42:00+00')], switches(text)
        )

    def test_a_backup_leads_on_from_the_part_that_was_kept(self):
        (backup,) = parse(answer()).backups
        self.assertTrue(leads_to(backup, 1, []))
        self.assertTrue(leads_to(backup, 2, [Switch(1, backup.end, '')]))
        # One that had not ended there is not consistent there.
        self.assertFalse(leads_to(backup, 2, [Switch(1, backup.end - 1, '')]))
        self.assertFalse(leads_to(backup, 3, [Switch(2, backup.end, '')]))

    def test_a_restore_to_before_a_promotion_shortens_the_earlier_timelines(self):
        (backup,) = parse(answer()).backups
        self.assertFalse(leads_to(backup, 3, [Switch(1, backup.end, 'promotion'), Switch(2, backup.end - 1, 'restore')]))
        self.assertEqual({1: 3, 2: 5, 3: 5}, wal.ends('1\t0/3\tpromotion\n2\t0/9\tpromotion\n3\t0/5\trestore\n'))


class Damage(unittest.TestCase):
    MANIFEST = '''[backup:target]
pg_data={"path":"/var/lib/postgresql/data","type":"path"}

[db]
or=ders={"db-id":16390,"db-last-system-id":4}
postgres={"db-id":5,"db-last-system-id":4}

[target:file]
pg_data/base/16390/16399={"checksum":"d4","checksum-page":false,"checksum-page-error":[[3,4],9],"size":1048576,"timestamp":1798040671}
pg_data/base/5/1249={"checksum":"ce","checksum-page":true,"size":524288,"timestamp":1798040658}
pg_data/global/1262={"checksum":"ce","checksum-page":false,"size":100,"timestamp":1798040658}
pg_tblspc/16400/PG_17_202406281/5/16401={"checksum":"ce","checksum-page":false,"checksum-page-error":[0],"size":8192}

[target:file:default]
group="postgres"
'''

    def test_a_manifest_names_databases_files_and_pages(self):
        self.assertEqual(
            [
                DamagedFile('or=ders', 'base/16390/16399', '3-4, 9'),
                DamagedFile('', 'global/1262', ''),
                DamagedFile('postgres', 'pg_tblspc/16400/PG_17_202406281/5/16401', '0'),
            ],
            damage(self.MANIFEST),
        )


if __name__ == '__main__':
    unittest.main()
