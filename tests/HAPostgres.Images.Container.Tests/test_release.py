"""The conditions of an early release of the lock."""
import json
import unittest
from types import SimpleNamespace

from hapg_agent.common import etcd
from hapg_agent.election.pulse import Leader
from hapg_agent.election.record import Record
from hapg_agent.election.release import Release
from hapg_agent.election.succession import Succession

PREFIX, LOCK = '/service/orders/', '7'
CONFIGURATION = {'ttl': 20, 'synchronous_mode': 'quorum', 'hapostgres_silence': 2000}
RUNNING = {'state': 'running'}
KEYS = {
    'leader': 'l', 'status': {}, 'failover': {}, 'config': CONFIGURATION, 'sync': {'leader': 'l', 'sync_standby': 'a,b', 'quorum': 1},
    'members/l': RUNNING, 'members/a': RUNNING, 'members/b': RUNNING, 'release/votes/a': LOCK, 'release/votes/b': LOCK,
}


def read(changes, sent):
    """Returns the record of an etcd with these changes to KEYS. None removes a key. The list receives the transactions."""
    def call(method, **request):
        if method == 'kv/txn':
            sent.append(request)
        values = {name: value if isinstance(value, str) else json.dumps(value) for name, value in (KEYS | changes).items()}
        entries = [
            {'key': etcd.encode(PREFIX + name), 'value': etcd.encode(value), 'create_revision': LOCK, 'mod_revision': LOCK}
            for name, value in values.items() if value != 'null'
        ]
        return {'header': {'raft_term': 2, 'revision': 9}, 'kvs': entries, 'ID': '1'}

    return Record(call, PREFIX)


def transactions(changes):
    sent = []
    Release(read(changes, sent)).carry_out()
    return sent


class Conditions(unittest.TestCase):
    def test_the_release_depends_on_every_key_that_permits_it(self):
        [request] = transactions({})
        revisions = {etcd.decode(condition['key']).removeprefix(PREFIX): condition['mod_revision'] for condition in request['compare']}
        present = dict.fromkeys(['leader', 'sync', 'config', 'failover', 'release/votes/a', 'release/votes/b'], LOCK)
        self.assertEqual(present | {'release/veto': 0, 'release/last': 0}, revisions)

    def test_the_lease_decides(self):
        only_a = {'sync': {'leader': 'l', 'sync_standby': 'a'}}
        for changes in (
            {'config': CONFIGURATION | {'hapostgres_silence': 0}},
            {'config': CONFIGURATION | {'synchronous_mode': False}},
            {'config': CONFIGURATION | {'pause': True}},
            {'config': CONFIGURATION | {'standby_cluster': {'host': 'other'}}},
            {'config': None},
            {'status': None},
            {'failover': {'member': 'a'}},
            {'sync': {'leader': 'l', 'sync_standby': None}},
            {'sync': {'leader': 'a', 'sync_standby': 'b'}},
            {'members/b': None},
            {'members/b': {'state': 'starting'}},
            {'members/b': RUNNING | {'tags': {'nofailover': True}}},
            {'members/b': RUNNING | {'tags': {'failover_priority': 0}}},
            {'release/last': '3'},
            {'release/veto': LOCK},
            {'release/votes/b': None},
            {'release/votes/b': '3'},
            only_a | {'release/votes/b': None},
        ):
            with self.subTest(changes):
                self.assertEqual([], transactions(changes))

    def test_these_do_not_prevent_the_release(self):
        without_b = {'sync': {'leader': 'l', 'sync_standby': 'a'}, 'release/votes/b': None}
        for changes in (
            {'release/veto': '3'},
            without_b | {'members/b': None},
            without_b | {'members/b': {'state': 'creating replica'}},
            without_b | {'members/b': RUNNING | {'tags': {'replicatefrom': 'a'}}},
        ):
            with self.subTest(changes):
                self.assertEqual(1, len(transactions(changes)))

    def test_only_a_replica_watches_the_leader(self):
        def watches(name):
            member = SimpleNamespace(name=name, settings={'postgresql': {'listen': '127.0.0.1:0'}})
            succession = Succession(member)
            self.addCleanup(succession.pulse.socket.close)
            succession.pulse.leader = Leader(LOCK, '127.0.0.1', 0)
            succession.observe(read({}, []))
            return succession.pulse.leader is not None

        self.assertEqual([True, False], [watches('a'), watches('l')])


unittest.main()
