"""How the log of `pgbackrest verify` and the records of verifications are read."""
import json
import os
import tempfile
import unittest
from unittest import mock

from hapg_agent.repository import schedule as backup_schedule
from hapg_agent.repository import checksums
from hapg_agent.repository import findings
from hapg_agent.repository.contents import (
    BAD_FILES,
    BAD_WAL,
    Backup,
    Database,
    Holdings,
    Unreadable,
)

LABEL = '20261227-104500F'
WAL = '000000010000000000000002'
WAL_PATH = f"17-1/0000000100000000/{WAL}-{'a' * 40}.zst"
SUMMARY = f'  backup: {LABEL}, status: invalid, total files checked: 970, total valid files: 969'
HELD = Holdings(
    {1: 0}, [Database(1, 1, 7, '17')], [Backup(1, LABEL, 'full', 1, 2, 1, 1, 1, 2, False, 1, 1, {}, wal=(WAL, WAL))], []
)


class Checksums(unittest.TestCase):
    def check(self, *lines, archived=(WAL_PATH,)):
        answer = mock.Mock(returncode=0, stdout='\n'.join(f'2026-12-27 10:45:00.000 P01   INFO: {n}' for n in lines).encode(), stderr=b'')
        with mock.patch.object(checksums, 'execute', return_value=answer), mock.patch.object(findings, 'read', return_value=HELD), \
                mock.patch.object(checksums.contents, 'archived_files', return_value=archived):
            return checksums.check(60)

    def test_a_file_that_could_not_be_fetched_is_neither_bad_nor_good(self):
        for path in (f'{LABEL}/bundle/1', WAL_PATH):
            for error in ("[49] unable to connect to 's3.example:443'", "[95] unable to verify certificate presented by 's3.example:443'"):
                outcome = self.check(f'invalid result {path}: {error}', SUMMARY)
                self.assertEqual(({LABEL: {}}, set()), (outcome.faults, outcome.wal))
                self.assertIn('unable to', outcome.unknown)

    def test_a_file_with_wrong_content_is_bad(self):
        for line in ("invalid checksum '{}'", "invalid size '{}'", 'invalid result {}: [29] zst error', 'invalid result {}: [95] cipher'):
            self.assertTrue(self.check(line.format(f'{LABEL}/bundle/1'), SUMMARY).faults[LABEL][BAD_FILES])
            self.assertIn('is corrupt', self.check(line.format(WAL_PATH), SUMMARY).faults[LABEL][BAD_WAL])

    def test_missing_wal_is_found_without_a_line_in_the_log(self):
        self.assertEqual({BAD_FILES: '', BAD_WAL: ''}, self.check(SUMMARY).faults[LABEL])
        self.assertIn('is missing', self.check(SUMMARY, archived=()).faults[LABEL][BAD_WAL])

    def test_wal_of_a_later_version_is_explained(self):
        self.assertIn('upgrade was rolled back', self.check('P00  ERROR: [046]: unexpected WAL magic 53526').unknown)

    def test_a_backup_that_is_not_in_the_summary_has_not_passed(self):
        with mock.patch.object(checksums, 'manifest_is_lost', return_value=False):
            self.assertIn(f'did not check {LABEL}', self.check('No usable archive.info file').unknown)


class Records(unittest.TestCase):
    def setUp(self):
        home = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.multiple(findings, HOME=home, RESULT=f'{home}/verified.json', PENDING=f'{home}/findings'))
        self.enterContext(mock.patch.dict(os.environ, PGBACKREST_STANZA='orders'))
        self.enterContext(mock.patch.object(findings.contents, 'read', return_value=HELD))

    def test_a_finding_counts_while_it_cannot_be_written_into_the_repository(self):
        findings.note(LABEL, BAD_FILES, 'a "file"')
        with mock.patch.object(findings.pgbackrest, 'ask', side_effect=Unreadable('a backup holds the lock')):
            findings.publish(HELD)
        self.assertEqual([], findings.read().restorable)
        with mock.patch.object(findings.pgbackrest, 'ask') as ask:
            findings.publish(HELD)
        ask.assert_called_once_with(f'--set={LABEL}', '--annotation=bad-files=a  file', 'annotate')
        self.assertEqual({}, findings.pending())

    def test_results_of_earlier_releases_are_read_and_a_failure_is_verified_again(self):
        now = 1796032900
        for ok, message, conclusive, repeated in (
            (True, '', True, False),
            (False, 'pgBackRest restored nothing', True, True),
            (False, 'skipped, as the disk has too little room', False, False),
        ):
            findings.store(findings.RESULT, json.dumps({'ok': ok, 'message': message, 'recovered': '', 'started': now - 9, 'ended': now}))
            last = findings.last_result()
            self.assertEqual(conclusive, findings.conclusive(last) is not None)
            self.assertEqual(repeated, backup_schedule.verification_starts(HELD, last, '0 1 * * 0', now))


if __name__ == '__main__':
    unittest.main()
