"""postgres/sessions.py and postgres/losses.py with real servers."""
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from hapg_agent.postgres import losses, sessions
from replay_servers import CLUSTER, Servers, server


def end(revoked=(), restricted=(), roles=(), databases=()):
    return sessions.end(CLUSTER, server('a'), sessions.Outdated(*map(list, (revoked, restricted, roles, databases))))


class Sessions(Servers):
    def test_the_sessions_of_a_revoked_role_end_on_every_member_even_if_they_block_the_replay(self):
        other = self.session('a', 'SELECT 1', user='monitor')
        ended = {'a': self.session('a', 'BEGIN; SELECT 1'), 'c': self.session('c', 'SELECT 1'), 'b': self.lock_conflict('b')[0]}
        server('a').psql('ALTER ROLE report NOLOGIN')
        self.assertEqual([], end(revoked=['report']))
        self.assertEqual(['', '', '', 'idle'], [self.state(*session) for session in (*ended.items(), ('a', other))])

    def test_only_the_role_that_cannot_connect_loses_its_sessions_in_a_database(self):
        kept, ended = self.session('b', 'SELECT 1'), self.session('b', 'SELECT 1', user='monitor')
        server('a').psql('REVOKE CONNECT ON DATABASE shop FROM PUBLIC')
        self.assertEqual([], end(restricted=['shop']))
        self.assertEqual(['idle', ''], [self.state('b', pid) for pid in (kept, ended)])

    def test_a_session_with_outdated_settings_ends_after_its_transaction(self):
        idle = self.session('b', 'SELECT 1')
        holder = self.session('a', 'SELECT pg_advisory_lock(1)', user='postgres')
        busy = self.session('a', 'SELECT 1', 'CREATE TABLE public.committed AS SELECT pg_advisory_xact_lock(1)::text')
        with mock.patch.object(sessions, 'WAIT', 2):
            self.assertRegex(*end(databases=['shop']), 'sessions on a may keep .* transactions of report were still running')
        self.assertEqual(['', 'active'], [self.state('b', idle), self.state('a', busy)])
        with ThreadPoolExecutor() as pool:
            warnings = pool.submit(end, roles=['report'])
            server('a').psql(f'SELECT pg_terminate_backend({holder})')
        self.assertEqual(([], ''), (warnings.result(), self.state('a', busy)))
        self.write('TABLE public.committed')


class Losses(Servers):
    def test_what_the_promoted_replica_lacks_is_listed(self):
        self.assertEqual({'unlogged': [], 'closed_databases': [], 'slots': []}, losses.read(CLUSTER, 'a'))
        self.write("""
            CREATE UNLOGGED TABLE public."Carts" (id serial); INSERT INTO public."Carts" DEFAULT VALUES;
            CREATE UNLOGGED TABLE public.empty ();
            CREATE UNLOGGED SEQUENCE public.tickets; SELECT nextval('public.tickets'); CREATE UNLOGGED SEQUENCE public.unused;
            SELECT pg_create_logical_replication_slot(name, 'pgoutput') FROM unnest('{debezium,declared}'::text[]) name;
            SELECT pg_create_physical_replication_slot('patroni_b')""")
        server('a').psql('CREATE DATABASE closed TEMPLATE shop ALLOW_CONNECTIONS false')
        with open(f'{self.folder}/a/patroni.dynamic.json', 'w') as file:
            file.write('{"slots": {"declared": {"type": "logical"}}}')
        self.session('a', 'BEGIN; LOCK "Carts"')
        found = losses.read(CLUSTER, 'a')
        relations = [(relation['database'], relation['name'], relation['is_sequence']) for relation in found['unlogged']]
        self.assertEqual([('shop', 'public."Carts"', False), ('shop', 'public.tickets', True)], relations)
        self.assertEqual((['closed'], ['debezium']), (found['closed_databases'], found['slots']))
