"""When a repository updates and withdraws its recorded facts."""
import json
import unittest
from unittest import mock

from hapg_agent.repository import recorded_facts as record
from hapg_agent.repository.contents import Unreadable


def recorded(inputs, facts):
    """Returns the content of the file after each pass of the loop."""
    contents = []

    def sleep(_):
        contents.append(json.loads(record.FILE.read_text())['facts'] if record.FILE.exists() else None)

    with mock.patch.object(record, 'inputs', side_effect=inputs), mock.patch('time.sleep', sleep):
        try:
            record.maintain(mock.Mock(side_effect=facts))
        except StopIteration:
            return contents


class RecordedFacts(unittest.TestCase):
    def test_a_verification_updates_the_record(self):
        self.assertEqual(['old', 'old', 'new'], recorded([(False, 0), (False, 0), (False, 1)], ['old', 'new']))

    def test_a_repository_that_rejects_writes_has_no_record(self):
        self.assertEqual(['old', None, 'new'], recorded([(False, 0), (True, 0), (False, 0)], ['old', 'new']))

    def test_a_failed_read_withdraws_the_record(self):
        with mock.patch.object(record, 'INTERVAL', 0):
            self.assertEqual(['old', None], recorded([(False, 0)] * 2, ['old', Unreadable('timeout')]))


if __name__ == '__main__':
    unittest.main()
