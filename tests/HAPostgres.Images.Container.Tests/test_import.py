"""The image's importer with real servers."""
import http.client
import itertools
import unittest
from pathlib import Path

import psycopg2

import import_servers
from import_servers import CLUSTER, SECRETS, SOURCE, ImportCase, until

setUpModule = import_servers.create


def change(server):
    server.sql('CALL change()', user='shop')


class Imports(ImportCase):
    def test_everything_arrives_and_returns(self):
        self.assertTrue(self.request('start')['online'])
        self.assert_closed(CLUSTER)
        self.assertRaisesRegex(psycopg2.Error, 'schema changes are blocked', SOURCE.sql, 'DROP TABLE empty', user='shop')
        SOURCE.sql('CREATE TEMP TABLE scratch (id serial PRIMARY KEY); DROP TABLE scratch', 'VACUUM FULL orders', user='shop')
        SOURCE.sql("ALTER ROLE report PASSWORD 'changed'")
        self.request('roles')
        for request, before, after in ('promote', SOURCE, CLUSTER), ('return', CLUSTER, SOURCE), ('promote', SOURCE, CLUSTER):
            change(before)
            self.assertTrue(self.request(request)['streams'])
            self.assert_closed(before)
            self.assert_same_data()
            change(after)
        self.assertEqual([], self.request('verify', 'finish')['notices'])
        self.assert_clean(SOURCE)
        # Before version 15, the superuser owns the schema public.
        expected = [line.replace('OWNER TO postgres', 'OWNER TO shop') for line in SOURCE.dump('--schema-only')]
        self.assertEqual(expected, CLUSTER.dump('--schema-only'))
        self.assertRaisesRegex(psycopg2.Error, 'not currently accepting', SOURCE.sql, 'SELECT')
        cursor = psycopg2.connect(host=CLUSTER.address, dbname='shop', user='report', password='changed').cursor()
        cursor.execute("SELECT current_setting('search_path'), count(*), length(lo_get(4242)) > 0 FROM orders")
        self.assertEqual(('"$user", "a, b", public', 1, True), cursor.fetchone())

    def test_without_superuser_rights_a_schema_change_is_refused_and_copied_again(self):
        self.settings['user'] = 'mover'
        writer = self.writer()
        status = self.request('start', 'verify')
        self.assertEqual((True, False, False), (status['online'], status['routes'], status['reversible']))
        SOURCE.sql('CREATE TABLE late AS SELECT 1', user='shop')
        self.assertRegex(self.send('promote')['error'], 'schema of shop has changed.*tables')
        self.assertIn('error', self.send('verify'))
        self.assert_clean(SOURCE)
        self.request('start')
        with SOURCE.connect():
            self.assertIn('Disconnect superusers', self.send('promote')['error'])
        change(SOURCE)
        until(lambda: not SOURCE.sql("SELECT pid FROM pg_stat_activity WHERE datname = 'shop' AND usesysid = 10", database='postgres'))
        self.request('promote', 'finish')
        self.assertEqual(set(), writer.lost(CLUSTER))
        self.assertEqual([1], CLUSTER.sql('TABLE late'))
        self.assert_clean(SOURCE)

    def test_a_refused_cutover_and_an_abandoned_import_leave_the_source_as_it_was(self):
        before = SOURCE.dump('--schema-only', '--create')
        self.request('start', 'verify')
        CLUSTER.sql("UPDATE child SET note = 'different'")
        self.assertRegex(self.send('verify')['error'], 'differ: "public"."child".*deploy --rollback')
        self.assertIn('differ', self.send('promote')['error'])
        CLUSTER.sql("UPDATE child SET note = 'child'")
        self.request('verify')
        SOURCE.sql("BEGIN; PREPARE TRANSACTION 'pending'")
        self.assertIn('prepared transactions are pending', self.send('promote')['error'])
        SOURCE.sql("ROLLBACK PREPARED 'pending'")
        change(SOURCE)
        SOURCE.control('stop')
        self.assertIn('error', self.send('abandon'))
        self.assertEqual([1], CLUSTER.sql('SELECT id FROM child'))
        SOURCE.control('start')
        self.request('abandon')
        self.assert_clean(SOURCE)
        self.assertEqual(before, SOURCE.dump('--schema-only', '--create'))
        self.assertEqual([None], CLUSTER.sql("SELECT to_regclass('orders')", user='shop'))

    def test_obstacles_are_named_and_nothing_changes(self):
        def obstacles(**changes):
            return ' '.join(self.examine(**changes)['obstacles'])

        before = SOURCE.dump()
        found = self.examine()
        self.assertEqual(([], {}), (found['obstacles'] + found['offline'], found['differences']))
        self.assertRegex(' '.join(found['notes']), 'secrets directory for: shop.*new OIDs.*"cache".*IDENTITY FULL: .*"keyless"')
        self.assertEqual(before, SOURCE.dump())
        self.assertRegex(obstacles(user='shop'), 'password authentication failed.*HAPOSTGRES_IMPORT_PASSWORD')
        self.assertRegex(obstacles(port=5499), 'Connection refused.*importFrom.port')
        self.assertIn('replication connection to the source failed', obstacles(program=['-c', import_servers.WITHOUT_REPLICATION]))
        self.assertIn('no database other', obstacles(databases=[{**self.database, 'source_name': 'other'}]))
        self.assertIn('encoding of shop is UTF8', obstacles(databases=[{**self.database, 'encoding': 'LATIN1'}]))
        SOURCE.sql("UPDATE pg_extension SET extname = 'absent' WHERE extname = 'ltree'", 'CREATE TABLE private ()')
        self.assertRegex(obstacles(user='mover'), 'lacks extensions of shop: absent.*cannot read all data of shop: public.private')
        SOURCE.sql('CREATE PUBLICATION everything FOR ALL TABLES')
        found = str(self.examine(user='mover', superuser='shop', members=[]))
        self.assertRegex(found, 'run with superuser rights.*public.indirect.*subscribers: everything')
        SOURCE.sql('ALTER ROLE mover CONNECTION LIMIT 6 NOREPLICATION')
        self.assertRegex(str(self.examine(user='mover')), "needs 7 connections.*'offline': .*rejects replication connections")
        CLUSTER.sql("""
            CREATE TYPE mood AS ENUM (); CREATE TYPE pair AS (a int); CREATE EXTENSION dblink;
            CREATE TABLE jobs AS SELECT 1 AS id; CREATE TABLE builtin AS TABLE jobs;
            ALTER EXTENSION dblink ADD TABLE jobs; ALTER EXTENSION dblink ADD TABLE builtin;
            UPDATE pg_extension SET extconfig = '{jobs,builtin}'::regclass[], extcondition = '{"",WHERE id > 1}'
            WHERE extname = 'dblink'""")
        CLUSTER.sql('CREATE TABLE precious AS SELECT 1', user='shop')
        self.assertIn('not empty in the cluster: public.jobs, public.mood, public.pair, public.precious.', self.send('start')['error'])
        self.request('abandon')
        self.assertEqual([1], CLUSTER.sql('TABLE precious', user='shop'))
        del self.credentials['sslrootcert']
        self.assertRegex(obstacles(), 'certificate verify failed.*import_ca.crt')


class Variants(ImportCase):
    def test_an_offline_import_stops_writes_only_for_its_final_copy(self):
        self.configure(SOURCE, wal_level='replica')
        self.assertIn('wal_level is replica', self.examine()['offline'][0])
        self.assertFalse(self.request('start')['online'])
        self.assertIn('final copy', self.send('promote')['error'])
        self.request('freeze')
        self.assert_closed(SOURCE)
        self.request('thaw')
        for server, requests in (SOURCE, ['freeze', 'promote']), (CLUSTER, ['return']):
            change(server)
            self.request(*requests)
            self.assert_closed(server)
            self.assert_same_data()
        change(SOURCE)

    def test_an_offline_cutover_keeps_a_late_write_and_refreshes_views_with_the_database_settings(self):
        SOURCE.sql('CREATE PUBLICATION everything FOR ALL TABLES', "ALTER DATABASE shop SET TimeZone = 'JST-9'")
        SOURCE.sql("CREATE MATERIALIZED VIEW days AS SELECT left(timestamptz '2020-01-01 20:00+00'::text, 2)::int")
        self.request('start', 'freeze', 'verify')
        SOURCE.sql('BEGIN READ WRITE', 'INSERT INTO orders (token) VALUES (7)', 'COMMIT')
        self.request('promote')
        self.assertEqual([7, 2], CLUSTER.sql('SELECT max(token) FROM orders UNION ALL TABLE days'))

    def test_privileges_follow_the_source_but_do_not_reach_the_files(self):
        SOURCE.sql("""
            ALTER ROLE shop SUPERUSER BYPASSRLS; SET ROLE shop;
            CREATE EXTENSION pg_stat_statements VERSION '1.4';
            GRANT EXECUTE ON FUNCTION pg_stat_statements_reset(), pg_read_file(text) TO report;
            CREATE FUNCTION log_ddl() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.audit DEFAULT VALUES; END';
            CREATE EVENT TRIGGER log_ddl ON ddl_command_end EXECUTE FUNCTION log_ddl()""")
        self.assertRegex(' '.join(self.request('start')['notices']), r"pg_stat_statements_reset\(\) does not exist.*server's files")
        SOURCE.sql('DROP ROLE mover', 'REVOKE "Report readers" FROM report', 'ALTER ROLE report IN DATABASE shop RESET ALL')
        self.request('roles', 'promote')
        self.assertEqual([False] * 6, CLUSTER.sql("""VALUES
            (has_function_privilege('report', 'pg_read_file(text)', 'EXECUTE')), (has_table_privilege('report', 'orders', 'SELECT')),
            ((SELECT rolcanlogin FROM pg_roles WHERE rolname = 'mover')), (EXISTS (SELECT FROM pg_db_role_setting WHERE setrole <> 0)),
            ((SELECT rolsuper OR NOT rolbypassrls FROM pg_roles WHERE rolname = 'shop')),
            (NOT EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'log_ddl'))"""))

    def test_a_renamed_database_without_an_encoding_is_imported_with_a_second_one_and_the_roles_of_a_third_are_kept(self):
        name, options = "Old 'db' a=b", "TEMPLATE template0 ENCODING SQL_ASCII LC_COLLATE 'C' LC_CTYPE 'C'"
        for server, database in (SOURCE, name), (CLUSTER, 'legacy'):
            server.sql(f'CREATE DATABASE "{database}" {options}')
        self.addCleanup(CLUSTER.sql, 'DROP DATABASE legacy (FORCE)')
        self.settings['databases'].append(dict(self.database, name='legacy', source_name=name, encoding='SQL_ASCII', options=options))
        SOURCE.sql(
            r"""CREATE TABLE "b*g" AS SELECT g AS id, repeat(E'\xff', 1000) AS body FROM generate_series(1, 20000) g""",
            """CREATE TABLE bag AS SELECT *, '{1}'::int[] FROM "b*g"; CREATE TABLE bug AS SELECT 1""", database=name,
        )
        CLUSTER.sql('CREATE DATABASE other OWNER shop', 'REVOKE ALL ON DATABASE other FROM PUBLIC')
        self.addCleanup(CLUSTER.sql, 'DROP DATABASE other (FORCE)')
        SOURCE.sql("""
            ALTER ROLE shop BYPASSRLS; GRANT "Report readers" TO shop; GRANT pg_monitor TO report;
            ALTER ROLE shop SET work_mem = '7MB'""")
        self.assertRegex(str(self.examine()), 'other databases: mover in shop.*different passwords at the source: shop')
        (secret := SECRETS / 'role_shop_password').write_text('original')
        self.addCleanup(secret.unlink)
        self.assertIn('mover in shop, report in pg_monitor, shop in Report readers.', self.request('start')['notices'][1])
        SOURCE.sql(r"UPDATE bag SET body = E'\xfe' WHERE id = 1", "SELECT lo_from_bytea(7, repeat('x', 16 << 20)::bytea)", database=name)
        relay = {'host': '127.0.0.1', 'user': 'shop', 'password': 'original', 'sslmode': 'verify-full', 'sslrootcert': SECRETS / 'ca.crt'}
        cursor = psycopg2.connect(dbname='legacy', **relay).cursor()
        cursor.execute('SELECT current_database()')
        self.assertEqual((name,), cursor.fetchone())
        self.assertRaises(psycopg2.OperationalError, psycopg2.connect, dbname='postgres', **relay)
        verifier = "SELECT rolpassword FROM pg_authid WHERE rolname = 'shop'"
        original = SOURCE.sql(verifier)
        SOURCE.sql("ALTER ROLE shop PASSWORD 'changed'")
        self.request('roles', 'promote', 'finish')
        self.assertEqual(original, CLUSTER.sql(verifier))
        self.assertEqual(['postgres'], CLUSTER.sql('SELECT rolname FROM pg_roles WHERE rolbypassrls AND rolcanlogin'))
        self.assertEqual(['report'], CLUSTER.sql('SELECT member::regrole FROM pg_auth_members WHERE member >= 16384'))
        query = 'SELECT ARRAY[ascii(body), length(lo_get(7)), (SELECT count(*) FROM "b*g"), (TABLE bug)] FROM bag WHERE id = 1'
        self.assertEqual([[254, 16 << 20, 20000, 1]], CLUSTER.sql(query, database='legacy'))
        self.assert_same_data()


class Faults(ImportCase):
    def test_restarts_of_both_servers_do_not_restart_the_copy(self):
        writer = self.writer()
        self.request('start')
        for server, mode in itertools.product([SOURCE, CLUSTER], ['fast', 'immediate']):
            server.control('restart', '-m', mode)
            change(SOURCE)
            self.assertEqual([], self.request('verify')['notices'])
        self.request('promote')
        self.assertEqual(set(), writer.lost(CLUSTER))

    def test_a_lagging_replica_is_not_asked_for_a_new_database(self):
        replica = import_servers.Server(SOURCE.address, 'replica')
        CLUSTER.sql('DROP DATABASE shop', database='postgres')
        import_servers.run('pg_basebackup', '-h', '/tmp', '--checkpoint=fast', '--no-sync', '-D', replica.data)
        (replica.data / 'standby.signal').touch()
        replica.control('start', '-o', f'-h {replica.address} -k ""')
        self.addCleanup(replica.control, 'stop')
        CLUSTER.sql('CREATE DATABASE shop', database='postgres')
        self.settings['members'].insert(0, replica.address)
        self.assertEqual('promoted', self.request('start', 'promote')['phase'])

    def test_the_source_can_shut_down_while_the_cluster_blocks(self):
        self.request('start')
        with CLUSTER.connect() as blocker:
            blocker.cursor().execute('BEGIN; LOCK documents')
            change(SOURCE)
            until(lambda: CLUSTER.sql('SELECT 1 FROM pg_locks WHERE NOT granted'))
            SOURCE.control('restart')
        self.request('promote')
        self.assert_same_data()

    def test_a_slot_that_skips_changes_restarts_the_copy(self):
        self.request('start')
        self.kill()
        until(lambda: not SOURCE.sql('SELECT 1 FROM pg_replication_slots WHERE active'))
        change(SOURCE)
        SOURCE.sql(
            'UPDATE hapostgres_import.heartbeat SET beat = beat + 1',
            'SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) FROM pg_replication_slots',
        )
        self.assertRegex(until(lambda: self.send('status')['notices'])[0], 'restarted.*skipped changes')
        self.request('start', 'promote')
        self.assert_same_data()

    def test_a_rollback_without_its_slot_copies_the_changed_tables(self):
        self.request('start', 'promote')
        self.kill()
        until(lambda: not CLUSTER.sql('SELECT 1 FROM pg_replication_slots WHERE active'))
        CLUSTER.sql('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots')
        change(CLUSTER)
        self.assertIn('Reverse replication has ended', until(lambda: self.send('status')['notices'])[0])
        self.request('return')
        self.assert_same_data()


class Kills(ImportCase):
    def survives(self, request, point):
        """Kills the service at a point of the request. Returns true if the request has fewer points."""
        crash = Path('/tmp/crash')
        crash.write_text(str(point))
        try:
            self.request(request)
            crash.unlink()
            return True
        except (OSError, http.client.HTTPException):
            self.assertFalse(crash.exists())
            self.kill()
            return False

    def test_a_switch_survives_a_kill_at_every_point(self):
        writer = self.writer()
        self.request('start')
        for point in itertools.count(1):
            survived = []
            for request in 'promote', 'return':
                survived.append(self.survives(request, point))
                # Without another request, one of the servers accepts writes again.
                self.send('status')
                count = len(writer.acknowledged)
                until(lambda: len(writer.acknowledged) > count + 1)
                self.assertEqual([], self.request(request)['notices'])
            if all(survived):
                break
        self.assertGreater(point, 6)
        self.assertEqual(set(), writer.lost(SOURCE))

    def test_the_copy_and_both_endings_survive_a_kill_at_every_point(self):
        for ending in ['abandon'], ['promote', 'finish']:
            for point in itertools.count(1):
                self.kill()
                self.setUp()
                self.settings['id'] = f'{ending} {point}'
                survived = 'promote' in ending or self.survives('start', point)
                self.request('start', 'verify', *ending[:-1])
                survived &= self.survives(ending[-1], point)
                self.request(ending[-1])
                self.assert_clean(SOURCE)
                self.assert_clean(CLUSTER)
                if survived:
                    break
            self.assertGreater(point, 2)


if __name__ == '__main__':
    unittest.main()
