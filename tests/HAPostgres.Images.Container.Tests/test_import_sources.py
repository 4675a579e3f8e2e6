"""What the examination predicts about a source, and sources that differ from the cluster."""
import unittest
from pathlib import Path

import psycopg2

import import_servers
from import_servers import CLUSTER, SOURCE, ImportCase, run

setUpModule = import_servers.create


def through_relay():
    connection = psycopg2.connect(host='127.0.0.1', dbname='shop', user='shop', password='original', channel_binding='disable')
    with connection.cursor() as cursor:
        cursor.execute('SELECT inet_server_port()')
        return cursor.fetchone()[0]


class Sources(ImportCase):
    schema = 'SELECT'

    def test_the_examination_finds_what_a_restore_would_reject(self):
        SOURCE.sql("""
            CREATE EXTENSION unaccent; ALTER FUNCTION unaccent(text) IMMUTABLE; CREATE EXTENSION initial_path;
            SET session_replication_role = replica; SET ROLE shop;
            CREATE FUNCTION folded(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT $1';
            CREATE TABLE partner (id int PRIMARY KEY, parent int REFERENCES partner, name text CHECK (folded(name) = name));
            CREATE INDEX plain_name ON partner (unaccent(name)); CREATE UNIQUE INDEX one_name ON partner (folded(name));
            INSERT INTO partner VALUES (1, NULL, 'a'), (2, 7, 'A');
            CREATE OR REPLACE FUNCTION folded(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
            CREATE TABLE outbox (modern xid8, classic bigint DEFAULT txid_current());
            CREATE FUNCTION stamp() RETURNS xid8 LANGUAGE sql AS 'SELECT pg_current_xact_id()';
            CREATE MATERIALIZED VIEW share AS SELECT 0 / count(*) FROM partner""")
        found = self.examine()
        self.assertRegex(' '.join(found['obstacles']), 'trial restore.*IMMUTABLE.*plain_name.*partner_name_check.*parent_fkey.*one_name')
        self.assertNotIn('could not be checked', str(found))
        SOURCE.sql("""
            DELETE FROM partner WHERE id = 2; DROP INDEX plain_name;
            CREATE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT public.unaccent($1)';
            CREATE INDEX ON partner (plain(name))""", user='shop')
        self.assertRegex(self.examine()['differences']['transaction-ids:shop'], r'outbox.classic, public.outbox.modern, public.stamp\(\)')
        self.request('start', 'promote')
        self.assert_same_rows()

    def test_a_stock_server_is_imported_for_the_declared_owner(self):
        self.configure(SOURCE, ssl='off', wal_level='replica')
        SOURCE.sql('ALTER DATABASE shop OWNER TO postgres', 'DROP ROLE mover, shop, report')
        SOURCE.sql(ImportCase.schema.replace('SET ROLE shop;', ''), """
            CREATE AGGREGATE tally(*) (sfunc = int8inc, stype = int8, initcond = 0); CREATE DOMAIN code AS text;
            CREATE TYPE span AS RANGE (subtype = time);
            CREATE STATISTICS both_columns ON id, token FROM orders; CREATE COLLATION own FROM "C";
            CREATE OPERATOR === (function = int4eq, leftarg = int, rightarg = int); CREATE TEXT SEARCH CONFIGURATION own (COPY = simple);
            CREATE FUNCTION native(int) RETURNS int STRICT LANGUAGE internal AS 'int4abs'""")
        before = SOURCE.dump('--schema-only', '--create')
        self.assertIn('set importFrom.allowUnencrypted', self.examine()['obstacles'][0])
        self.settings['allow_unencrypted'] = True
        self.request('start', 'freeze', 'verify', 'promote')
        CLUSTER.sql('CALL change()', user='shop')
        self.assertEqual([True], CLUSTER.sql(
            "BEGIN; CREATE TABLE later (); SELECT has_table_privilege('Report readers', 'later', 'SELECT')", user='shop'
        ))
        kept = [line for line in CLUSTER.dump() if 'OWNER TO postgres' in line]
        self.assertEqual(['ALTER FUNCTION public.native(integer) OWNER TO postgres;'], kept)
        self.request('return')
        self.assert_same_rows()
        self.request('abandon')
        self.assertEqual(before, SOURCE.dump('--schema-only', '--create'))

    def test_the_relay_accepts_what_libpq_accepts_and_its_failure_is_reported(self):
        run('openssl', 'req', '-x509', '-nodes', '-subj', f'/CN={SOURCE.address}', '-keyout', '/tmp/old.key', '-out', '/tmp/old.crt')
        self.credentials['sslrootcert'] = Path('/tmp/old.crt').read_text()
        rules = (SOURCE.data / 'pg_hba.conf').read_text()
        (hba := Path('/tmp/hba')).write_text(f'host all shop all reject\n{rules}')
        self.configure(SOURCE, ssl_cert_file='/tmp/old.crt', ssl_key_file='/tmp/old.key', hba_file=hba)
        found = self.examine()
        self.assertRegex(found['notes'][-1], r'cannot use the poolers.*: shop in shop \(pg_hba.conf rejects')
        self.assertRegex(found['differences']['logins:shop'], 'the source rejects these logins.*shop in shop')
        self.assertRegex(self.request('start')['relayProblem'], 'shop cannot log in to shop: pg_hba.conf rejects')
        hba.write_text(rules)
        SOURCE.control('restart')
        self.assertTrue(self.send('status')['relayWorks'])
        self.assertEqual(SOURCE.port, through_relay())
        self.configure(SOURCE, ssl='off')
        self.assertFalse(self.send('status')['relayWorks'])
        self.assertRaisesRegex(psycopg2.Error, 'relay cannot connect.*does not accept TLS', through_relay)
        self.kill()
        self.settings['allow_unencrypted'] = True
        self.assertTrue(self.send('status')['relayWorks'])
        self.assertEqual(SOURCE.port, through_relay())


class EarlierRelease(ImportCase):
    def test_an_import_of_release_aade93c3_continues_with_its_owners(self):
        SOURCE.sql('CREATE TABLE administered ()')
        self.program = ('/earlier', 'serve')
        self.request('start', 'promote')
        self.kill()
        del self.program
        CLUSTER.sql('CALL change()', user='shop')
        self.assertIn('An earlier release made this copy', self.request('return')['notices'][0])
        self.assert_same_data()
        SOURCE.sql('SET session_replication_role = replica; CREATE TABLE late ()')
        self.assertIn('schema of shop has changed', self.send('verify')['error'])
        self.assertEqual([], self.request('start', 'promote', 'finish')['notices'])
        self.assertEqual(['postgres'], CLUSTER.sql("SELECT tableowner FROM pg_tables WHERE tablename = 'administered'"))
        self.assert_clean(SOURCE)


if __name__ == '__main__':
    unittest.main()
