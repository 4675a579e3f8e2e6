"""A member whose disk rejects the file that marks its data as unverified."""
import json
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from hapg_agent.common import etcd
from hapg_agent.election.member import Member
from hapg_agent.election.witness import FILE, Witness

SETTINGS = {'name': 'a', 'namespace': 'service', 'scope': 'orders', 'tags': {}, 'bootstrap': {'dcs': {'hapostgres_members': ['a', 'b']}}}


class Etcd:
    """Implements the requests of a member that reads the record and writes its witness."""

    def __init__(self):
        self.keys = {}

    def call(self, method, success=(), **_):
        for operation in success:
            self.keys[etcd.decode(operation['request_put']['key'])] = etcd.decode(operation['request_put']['value'])
        entries = [
            {'key': etcd.encode(key), 'value': etcd.encode(value), 'create_revision': 1, 'mod_revision': 1}
            for key, value in self.keys.items()
        ]
        return {'header': {'raft_term': 2, 'revision': 1}, 'kvs': entries}


class ReadOnlyDisk(unittest.TestCase):
    def test_the_mark_in_etcd_prevents_a_rewind_and_a_promotion_until_the_disk_has_it(self):
        data, store = Path(tempfile.mkdtemp()), Etcd()
        (data / FILE).parent.mkdir()
        Witness(count=50, member='a').save(data)
        self.enterContext(mock.patch.object(Member, 'connect', return_value=store))
        member = Member(SETTINGS | {'postgresql': {'data_dir': data}})

        with mock.patch.object(Witness, 'save', side_effect=OSError('read-only file system')):
            # etcd has lost all keys. Another member then becomes the leader, and writes the record.
            member.watch()
            store.keys['/service/orders/status'] = '{}'
            self.assertEqual((False, False), (member.may_rewind(), member.may_promote()))
            member.watch()
            self.assertTrue(json.loads(store.keys['/service/orders/witness/a'])['unverified'])

        member.watch()
        self.assertTrue(Witness.load(data).unverified)


unittest.main()
