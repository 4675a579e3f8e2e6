"""A replica's and a leader's measurement of silence, with real sockets. The assertions use the pulse's clock, not the host's."""
import itertools
import socket
import unittest
from unittest import mock

from hapg_agent.common import etcd
from hapg_agent.election.pulse import INTERVAL, Lock, Pulse

ADDRESS, PORT, TIMEOUT = '127.0.0.2', 5432, 2


class Silence(unittest.TestCase):
    def setUp(self):
        self.leader, self.replica = Pulse('leader', ADDRESS, PORT), Pulse('replica', '127.0.0.3', PORT)
        self.leader.members, self.leader.lock = ['leader', 'replica'], Lock('7')
        self.streams = self.enterContext(mock.patch.object(etcd, 'connected_addresses', return_value={ADDRESS}))
        for pulse in self.leader, self.replica:
            self.enterContext(pulse.socket)
            self.addCleanup(pulse.probes.close)

    def exchange(self):
        for pulse in (self.replica, self.leader) * 3:
            pulse.step()

    def allowed_silence(self):
        """Lets the leader be silent, and returns the seconds after which the replica would vote."""
        for _ in range(6):
            self.replica.step()
        return round((self.replica.clock - self.replica.leader.heard_at) / self.replica.overdue(TIMEOUT), 3)

    def test_both_sides_know_that_the_replica_hears_the_holder_of_the_lock(self):
        self.exchange()
        self.assertEqual(('7', ['replica']), (self.replica.leader.lock, list(self.leader.lock.heard_at)))

    def test_a_leader_that_was_never_heard_is_not_suspected(self):
        self.leader.lock = None
        self.exchange()
        self.assertEqual((None, 0), (self.replica.leader, self.replica.overdue(TIMEOUT)))

    def test_a_lost_host_has_the_whole_timeout(self):
        self.exchange()
        self.assertEqual(TIMEOUT, self.allowed_silence())

    def test_a_frozen_container_has_more_time(self):
        self.enterContext(socket.create_server((ADDRESS, PORT)))
        self.exchange()
        self.assertEqual(2 * TIMEOUT, self.allowed_silence())

    def test_a_killed_container_has_less_time(self):
        self.exchange()
        self.streams.return_value = set()
        self.assertEqual(TIMEOUT / 5, self.allowed_silence())

    def test_a_response_of_the_postmaster_ends_the_silence(self):
        postmaster = self.enterContext(socket.create_server((ADDRESS, PORT)))
        self.exchange()
        self.allowed_silence()
        connection, before = self.enterContext(postmaster.accept()[0]), self.replica.clock
        connection.sendall(b'S')
        self.replica.step()
        self.assertEqual(before, self.replica.leader.heard_at)

    def test_a_replica_that_does_not_hear_the_leader_does_not_count_as_contact(self):
        self.exchange()
        self.allowed_silence()
        with mock.patch.object(self.leader, 'send'):
            for _ in range(2):
                self.leader.step()
            before = dict(self.leader.lock.heard_at)
            self.exchange()
        self.assertEqual(before, self.leader.lock.heard_at)

    def test_a_stall_of_the_replica_is_no_silence_of_the_leader(self):
        self.exchange()
        before = self.replica.clock
        with mock.patch('time.monotonic', side_effect=itertools.count(step=60)):
            self.replica.step()
        self.assertAlmostEqual(2 * INTERVAL, self.replica.clock - before)

    def test_other_datagrams_are_ignored(self):
        self.exchange()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
            for data in b'', b'\xff', b'!8', b'?stranger':
                for address in ADDRESS, '127.0.0.3':
                    stranger.sendto(data, (address, PORT))
        self.exchange()
        self.assertEqual(('7', ['replica']), (self.replica.leader.lock, list(self.leader.lock.heard_at)))


unittest.main()
