"""Whom a pooler follows, by what HAProxy 3.2 says to "show servers state", and what it does while PgBouncer fails."""
import contextlib
import io
import os
import socket
import socketserver
import tempfile
import threading
import time
import unittest
from unittest import mock

from hapg_agent.pooler import follow_leader
from hapg_agent.pooler import import_route
from hapg_agent.pooler import console as pooler_console
from hapg_agent.pooler.follow_leader import Leader, judge

HEAD = '1\n# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_check_status srv_check_result\n'

A, B = Leader('a', '10.0.0.1'), Leader('b', '10.0.0.2')

# State and result of the last check.
LEADS, FAILS, DOWN, NEVER_ASKED, UNKNOWN_NAME = '2 0 15 3', '2 0 17 2', '0 0 17 2', '2 0 1 0', '0 32 1 0'


def state(a, b, address=A.address):
    return f'{HEAD}4 primary 1 a {address} {a}\n4 primary 2 b {B.address} {b}\n5 members 1 b {B.address} {LEADS}\n\n'


class Judge(unittest.TestCase):
    def test_who_alone_passes_the_check_leads(self):
        self.assertEqual(A, judge(state(LEADS, DOWN), None))
        self.assertEqual(B, judge(state(DOWN, LEADS), A))

    def test_a_new_leader_counts_before_the_former_one_is_given_up(self):
        self.assertEqual(B, judge(state(FAILS, LEADS), A))

    def test_a_leader_stays_until_it_is_given_up(self):
        self.assertEqual(A, judge(state(FAILS, DOWN), A))
        self.assertIsNone(judge(state(DOWN, DOWN), A))
        self.assertIsNone(judge(state(DOWN, DOWN), None))

    def test_nothing_is_decided_while_two_members_pass_the_check(self):
        self.assertEqual(A, judge(state(LEADS, LEADS), A))
        self.assertIsNone(judge(state(LEADS, LEADS), None))

    def test_a_proxy_that_has_just_started_knows_nothing(self):
        self.assertEqual(A, judge(state(NEVER_ASKED, NEVER_ASKED), A))
        self.assertEqual(A, judge(state(UNKNOWN_NAME, UNKNOWN_NAME, '-'), A))
        self.assertIsNone(judge(state(NEVER_ASKED, NEVER_ASKED), None))

    def test_a_member_that_started_again_has_another_address(self):
        self.assertEqual(Leader('a', '10.0.0.9'), judge(state(LEADS, DOWN, '10.0.0.9'), A))

    def test_a_leader_that_left_the_configuration_stays_until_there_is_another(self):
        self.assertEqual(Leader('c', '10.0.0.3'), judge(state(DOWN, DOWN), Leader('c', '10.0.0.3')))


def held(pool, names=(('u', 'd'),)):
    """Seconds for which clients wait, where `pool` tells for each moment how many servers are logging in, and how many are there."""
    clock = mock.Mock()
    clock.monotonic.return_value = 0

    def show_pools(_):
        clock.monotonic.return_value += 0.01
        logging_in, there = pool(clock.monotonic())
        return [{'user': 'u', 'database': 'd', 'sv_login': int(logging_in), 'sv_idle': int(there)}]

    with mock.patch.multiple(follow_leader, time=clock, use=mock.DEFAULT):
        follow_leader.log_in(mock.Mock(run=show_pools), names)
    return round(clock.monotonic(), 1)


class Logins(unittest.TestCase):
    def test_a_slow_one_is_waited_for(self):
        self.assertEqual(2.5, held(lambda now: (now < 2.5, now >= 2.5)))

    def test_one_that_never_ends_is_not(self):
        self.assertEqual(6, held(lambda now: (True, False)))

    def test_a_pool_that_is_refused_again_and_again_costs_a_second(self):
        self.assertEqual(1.1, held(lambda now: (now % 0.3 < 0.1, False)))
        self.assertEqual(1, held(lambda now: (False, False)))

    def test_a_pool_that_appears_after_the_resume_holds_no_client(self):
        self.assertEqual(0, held(lambda now: (False, False), names=[]))

    def test_no_pool_is_used_while_a_login_that_it_needs_is_in_progress(self):
        def pools(lookups, application):
            states = ((('pgbouncer', 'postgres'), lookups), (('u', 'd'), application))
            return [{'user': u, 'database': d, 'sv_login': int(s == 'login'), 'sv_idle': int(s == 'idle')} for (u, d), s in states]

        steps = [pools('none', 'idle'), pools('login', 'none'), pools('idle', 'login'), pools('idle', 'idle')]
        with mock.patch.object(follow_leader, 'threading') as threads:
            follow_leader.log_in(mock.Mock(run=mock.Mock(side_effect=steps)), [('pgbouncer', 'postgres'), ('u', 'd')])
        self.assertEqual([('pgbouncer', 'postgres')], [call.kwargs['args'] for call in threads.Thread.call_args_list])


class Proxy(socketserver.StreamRequestHandler):
    def handle(self):
        self.rfile.readline()
        self.wfile.write(state(LEADS, DOWN).encode())


class Console(socketserver.StreamRequestHandler):
    """PgBouncer's, as far as a session needs it. It ends in the middle of the first "SHOW POOLS", as when PgBouncer is ended."""
    ends = True

    def handle(self):
        ready = b'Z\0\0\0\5I'
        self.rfile.read(int.from_bytes(self.rfile.read(4), 'big') - 4)
        self.wfile.write(ready)
        while self.rfile.read(1) == b'Q':
            command = self.rfile.read(int.from_bytes(self.rfile.read(4), 'big') - 4)
            if command == b'SHOW POOLS\0' and Console.ends:
                Console.ends = False
                return
            self.wfile.write(ready)


class Failure(unittest.TestCase):
    def test_a_console_that_fails_is_one_line_and_the_leader_is_followed_all_the_same(self):
        folder = tempfile.mkdtemp()
        for module, name, handler in ((follow_leader, 'STATE', Proxy), (pooler_console, 'CONSOLE', Console)):
            setattr(module, name, os.path.join(folder, name))
            server = socketserver.ThreadingUnixStreamServer(getattr(module, name), handler)
            threading.Thread(target=server.serve_forever, daemon=True).start()
        follow_leader.HOSTS, follow_leader.HOLD = os.path.join(folder, 'hosts'), os.path.join(folder, 'hold')
        open(follow_leader.HOSTS, 'w').close()
        follow_leader.HEARTBEAT = os.path.join(folder, 'heartbeat')
        said = io.StringIO()
        with contextlib.redirect_stderr(said):
            threading.Thread(target=follow_leader.main, args=('leader',), daemon=True).start()
            end = time.monotonic() + 60
            while said.getvalue().count('\n') < 2 and time.monotonic() < end:
                time.sleep(0.1)
        self.assertRegex(said.getvalue(), r'\Afollow-leader: .*PgBouncer closed.*\nfollow-leader: .* a at 10\.0\.0\.1\n\Z')


class Import(unittest.TestCase):
    def ask(self, word, *pools):
        """Returns the route, and the reply that the service gets before it gives up."""
        route = import_route.ImportRoute('import')
        route.changed = mock.Mock(set=lambda: setattr(route, 'applied', route.wanted))
        tables = {
            'SHOW DATABASES': [{'name': 'shop', 'host': 'import'}, {'name': 'other', 'host': 'leader'}],
            'SHOW POOLS': [{'database': database, 'pool_mode': mode, 'sv_active': '1', 'sv_login': '0'} for database, mode in pools],
        }
        with socket.create_server(('127.0.0.1', 0)) as listener, mock.patch('hapg_agent.pooler.import_route.Session') as session:
            session().__enter__().run = tables.get
            with socket.create_connection(listener.getsockname()) as pooler, listener.accept()[0] as service:
                service.sendall(word)
                service.shutdown(socket.SHUT_WR)
                route._obey(pooler)
                pooler.close()
                return route.wanted, service.recv(64)

    def test_the_route_follows_the_service(self):
        self.assertEqual((('127.0.0.1', False), b'source'), self.ask(b'source'))
        self.assertEqual(((None, False), b'cluster'), self.ask(b'cluster'))

    def test_a_pause_waits_only_for_transactions_in_imported_databases(self):
        self.assertEqual(((None, True), b'pause'), self.ask(b'pause', ('shop', 'session'), ('other', 'transaction')))
        self.assertEqual(((None, True), b''), self.ask(b'pause', ('shop', 'transaction')))


if __name__ == '__main__':
    unittest.main()
