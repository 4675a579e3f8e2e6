"""An import equals a restore under the source's own settings, and does not harm the source."""
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg2

import import_servers
from import_servers import CLUSTER, SOURCE, STRUCTURE, ImportCase, until

setUpModule = import_servers.create

ZONED = """
    CREATE FUNCTION moment(text) RETURNS timestamptz IMMUTABLE LANGUAGE sql AS 'SELECT $1::timestamptz';
    CREATE FUNCTION day_of(timestamptz) RETURNS date IMMUTABLE LANGUAGE sql AS 'SELECT $1::date';
    CREATE FUNCTION words(text) RETURNS tsvector IMMUTABLE LANGUAGE sql AS 'SELECT to_tsvector($1)';
    CREATE TABLE events (id serial PRIMARY KEY, written text DEFAULT '02.01.2026 00:00', at timestamptz DEFAULT '2026-01-01',
        day date GENERATED ALWAYS AS (day_of(at)) STORED, title text DEFAULT 'Häuser',
        words tsvector GENERATED ALWAYS AS (words(title)) STORED);
    CREATE INDEX ON events (moment(written));
    CREATE UNLOGGED TABLE drafts (LIKE events INCLUDING ALL);
    INSERT INTO events DEFAULT VALUES"""


class Case(ImportCase):
    schema = 'SELECT'

    def round_trip(self, changes):
        self.request('start')
        for server, request in (SOURCE, 'promote'), (CLUSTER, 'return'):
            server.sql(changes, user='shop')
            self.assertEqual([], self.request(request)['notices'])
            self.assert_same_rows()

    def import_tables(self, count):
        columns = ', '.join(f'c{n} int UNIQUE' for n in range(8))
        SOURCE.sql(*(f'CREATE TABLE t{n} (id serial PRIMARY KEY, {columns})' for n in range(count)), user='shop')
        self.request('start')
        for server, request in (SOURCE, 'promote'), (CLUSTER, 'return'):
            server.sql(*(f'INSERT INTO t{n} DEFAULT VALUES; UPDATE t{n} SET c0 = id' for n in range(count)), user='shop')
            self.request(request)
        self.assertEqual(SOURCE.rows(), CLUSTER.rows())


class Values(Case):
    def test_columns_keep_their_order_and_foreign_keys_their_names(self):
        SOURCE.sql(Path('/tests/import-inheritance.sql').read_text())
        self.assertEqual([], self.examine()['obstacles'])
        self.round_trip("INSERT INTO windows (model) VALUES ('new'); UPDATE windows SET late = 8; INSERT INTO sales VALUES (1, 1, 2)")
        with CLUSTER.opened():
            self.assertEqual(SOURCE.sql(STRUCTURE), CLUSTER.sql(STRUCTURE))

    def test_an_index_with_another_operator_is_a_difference(self):
        SOURCE.sql("""
            CREATE EXTENSION citext; CREATE TABLE users (id int PRIMARY KEY, email citext);
            CREATE UNIQUE INDEX ON users (nullif(email, ''));
            INSERT INTO users SELECT n, repeat(md5(n::text), 20) FROM generate_series(1, 30000) n""")
        predicted = self.examine()['differences']
        self.assertRegex(predicted['definition:shop:index-public.users_nullif_idx'], r'differs in .*operators \(original: public.=')
        self.request('start')
        self.assertEqual(predicted, self.compare())
        self.request('promote')
        self.assert_same_rows()

    def test_indexes_and_generated_columns_use_the_settings_of_the_source(self):
        self.configure(SOURCE, TimeZone='Europe/Berlin')
        SOURCE.sql(
            'CREATE TEXT SEARCH CONFIGURATION own (COPY = german)', "ALTER DATABASE shop SET default_text_search_config = 'public.own'",
            user='shop',
        )
        SOURCE.sql(f"""{ZONED};
            CREATE TABLE days (at timestamptz[], d timestamptz CHECK (d = date_trunc('day', d)), ratio float8);
            INSERT INTO days SELECT '{{2026-01-01}}', '2026-01-01', 1 + g * 1e-15 FROM generate_series(1, 3) g""", user='shop')
        self.round_trip("""
            INSERT INTO events DEFAULT VALUES; INSERT INTO drafts DEFAULT VALUES;
            UPDATE days SET d = d + '1 day' WHERE ratio = (SELECT max(ratio) FROM days)""")
        self.assertEqual([3], CLUSTER.sql("""SET enable_seqscan = off;
            SELECT count(*) FROM events WHERE moment(written) = '2026-01-02 00:00+01' AND day = '2026-01-01' AND words @@ 'haus'"""))
        CLUSTER.sql("SET TimeZone = UTC; INSERT INTO events (id, at) VALUES (9, '2026-01-01 00:00+01'); DELETE FROM events WHERE id = 1")
        CLUSTER.sql('SET TimeZone = UTC; UPDATE events SET id = 1 WHERE id = 9')
        self.assertRegex(self.send('verify')['error'], 'differ: "public"."events"')

    def test_outdated_generated_values_are_announced_and_computed_as_by_a_restore(self):
        SOURCE.sql("ALTER DATABASE shop SET TimeZone = 'Europe/Berlin'", "ALTER ROLE mover SET TimeZone = 'JST-9'")
        SOURCE.sql(ZONED, "SET TimeZone = 'JST-9'; INSERT INTO events (at) VALUES ('2026-01-01')", user='shop')
        self.settings['user'] = 'mover'
        found = self.examine(parameters={'timezone': 'UTC'})
        self.assertRegex(found['obstacles'][0], "overrides TimeZone = 'Europe/Berlin'.*events_moment_idx")
        self.settings['database_parameters'] = {'shop': {'timezone': 'europe/berlin'}}
        self.assertIn('differ from their expressions: public.events.day.', self.examine()['differences']['generated:shop'])
        expected = self.restored()
        self.assertRegex(self.request('start', 'promote')['notices'][0], 'Generated columns.*"events"')
        self.assertEqual(expected, CLUSTER.rows())
        CLUSTER.check_indexes()

    def test_rows_are_found_in_other_partitions_and_by_a_domain_over_an_enum(self):
        SOURCE.sql(f"CREATE TYPE kind AS ENUM {tuple('abcdefghijklmnop')}", user='shop')
        for table, key in ('keyed', 'PRIMARY KEY'), ('plain', ''), ('local', ''):
            SOURCE.sql(f'CREATE TABLE {table} (k kind {key}, n int) PARTITION BY HASH (k)', *(
                f'CREATE TABLE {table}{n} PARTITION OF {table} FOR VALUES WITH (MODULUS 3, REMAINDER {n})' for n in range(3)
            ), f'INSERT INTO {table} SELECT unnest(enum_range(NULL::kind)), 0', user='shop')
        SOURCE.sql("""
            ALTER TABLE local0 ADD PRIMARY KEY (k);
            CREATE DOMAIN inner_kind AS kind; CREATE DOMAIN outer_kind AS inner_kind;
            CREATE TABLE named (k outer_kind, b bit(3), c char(3), n int, PRIMARY KEY (k, b, c));
            INSERT INTO named VALUES ('a', '101', 'ab', 0)""", user='shop')
        self.round_trip("""
            TRUNCATE plain; INSERT INTO plain TABLE keyed; DELETE FROM keyed WHERE k = (SELECT min(k) FROM keyed);
            UPDATE keyed SET n = n + 1; UPDATE plain SET n = n + 1; UPDATE local SET n = n + 1; UPDATE named SET n = n + 1""")

    def test_a_value_that_prints_differently_after_a_restore_is_equal(self):
        SOURCE.sql("""CREATE TABLE pages AS SELECT 1 AS id, xml '<?xml version="1.0"?>\n\n\n<a/>' AS body""", user='shop')
        self.request('start')
        SOURCE.sql('UPDATE pages SET id = 2')
        self.request('verify')
        self.assertEqual(self.restored(), CLUSTER.rows())
        CLUSTER.sql("UPDATE pages SET body = '<b/>'")
        self.assertIn('differ', self.send('verify')['error'])

    def test_a_rollback_without_logical_wal_keeps_rows_that_violate_a_not_valid_constraint(self):
        self.configure(CLUSTER, wal_level='replica')
        SOURCE.sql("""
            CREATE TABLE stock (n int); INSERT INTO stock VALUES (-1), (-1), (2), (2), (2);
            ALTER TABLE stock ADD CHECK (n > 0) NOT VALID""", user='shop')
        self.round_trip('INSERT INTO stock VALUES (3), (3); DELETE FROM stock WHERE ctid = (SELECT ctid FROM stock WHERE n = 2 LIMIT 1)')


class Activity(Case):
    def test_a_blocked_statement_leaves_no_trace_and_a_repeated_one_is_permitted(self):
        repeatable = [
            'CREATE TABLE IF NOT EXISTS a (id serial PRIMARY KEY)', 'ALTER TABLE a ADD COLUMN IF NOT EXISTS n int',
            'CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS a_n ON a (n)', 'DROP INDEX CONCURRENTLY IF EXISTS absent',
            'ALTER TABLE a ALTER n SET NOT NULL, ALTER n SET DEFAULT 1', 'ALTER TABLE a DROP IF EXISTS absent, OWNER TO shop',
            'GRANT SELECT ON a TO report', "COMMENT ON INDEX a_n IS 'used concurrently'", 'CREATE EXTENSION IF NOT EXISTS plpgsql',
            "CREATE OR REPLACE FUNCTION f(i int = 1) RETURNS int LANGUAGE sql AS 'SELECT 1'", 'CREATE OR REPLACE VIEW v AS TABLE a',
            "ALTER TYPE e ADD VALUE IF NOT EXISTS 'x'", 'CREATE SCHEMA IF NOT EXISTS s', 'REINDEX TABLE CONCURRENTLY a', 'VACUUM FULL a',
            'SET CONSTRAINTS ALL IMMEDIATE; CREATE TEMP TABLE t (i int); CREATE INDEX ON t (i) -- concurrently',
            'CREATE TEMP TABLE u (i int); ALTER TABLE u ALTER i TYPE bigint',
        ]
        SOURCE.sql('CREATE TYPE e AS ENUM ()', *repeatable, """
            CREATE TABLE p (id int REFERENCES a) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
            INSERT INTO a DEFAULT VALUES""", user='shop')
        before = SOURCE.dump('--schema-only')
        self.request('start')
        for server, request in (SOURCE, 'promote'), (CLUSTER, 'return'):
            for statement in [
                'DROP INDEX CONCURRENTLY a_n', '/* x */ create unique index/**/concurrently on a (id, n)',
                'ALTER TABLE p DETACH PARTITION p1 CONCURRENTLY', 'ALTER TABLE a ADD COLUMN IF NOT EXISTS m int',
                'ALTER TABLE a ALTER n SET DEFAULT 2', 'ALTER TABLE a ALTER n DROP DEFAULT', 'GRANT UPDATE (n) ON a TO report',
                "COMMENT ON TABLE a IS 'new'", 'ALTER SEQUENCE a_id_seq OWNED BY NONE', 'ALTER INDEX a_n SET (fillfactor = 50)',
                'ALTER TABLE a CLUSTER ON a_n', "ALTER TYPE e ADD VALUE 'y'", 'ALTER FUNCTION f STRICT', 'DROP VIEW v',
            ]:
                with self.subTest(statement):
                    self.assertRaisesRegex(psycopg2.Error, 'schema changes are blocked', server.sql, statement, user='shop')
            self.assertRaises(psycopg2.Error, server.sql, 'DROP INDEX /* x */ CONCURRENTLY a_n', user='shop')
            self.assertRaisesRegex(psycopg2.Error, 'duplicate key', server.sql, 'INSERT INTO a DEFAULT VALUES')
            self.assertEqual([], server.sql('SELECT 1 FROM pg_index WHERE NOT indisvalid'))
            self.assertEqual([], server.sql('SELECT 1 FROM pg_inherits WHERE inhdetachpending'))
            for statement in repeatable:
                with self.subTest(statement):
                    server.sql(f'  {statement}', user='shop')
            self.request('verify', request)
        self.request('abandon')
        self.assertEqual(before, SOURCE.dump('--schema-only'))

    def test_a_table_that_is_truncated_during_the_comparison_does_not_prevent_the_cutover(self):
        SOURCE.sql('CREATE TABLE first AS SELECT generate_series(1, 1000); CREATE TABLE staging AS SELECT 1 AS id', user='shop')
        self.request('start')
        self.assertRaisesRegex(psycopg2.Error, 'blocked', SOURCE.sql, 'ALTER TABLE staging ALTER id TYPE int USING id + 1')
        with ThreadPoolExecutor() as pool, CLUSTER.connect() as blocker:
            # The comparison has its snapshot of the source while it waits for the stream.
            blocker.cursor().execute('BEGIN; LOCK first IN SHARE MODE')
            SOURCE.sql('INSERT INTO first VALUES (0)')
            verified = pool.submit(self.request, 'verify')
            until(lambda: SOURCE.sql('SELECT 1 FROM pg_replication_slots WHERE temporary AND confirmed_flush_lsn IS NOT NULL'))
            SOURCE.sql('TRUNCATE staging; INSERT INTO staging VALUES (2)')
        verified.result()
        self.request('promote')
        self.assert_same_rows()

    def test_the_tables_and_indexes_can_outnumber_the_locks(self):
        self.configure(SOURCE, max_locks_per_transaction=10, max_connections=20)
        self.import_tables(150)

    def test_a_change_that_can_never_be_applied_stops_the_import_at_once(self):
        SOURCE.sql("""
            CREATE FUNCTION least_id() RETURNS int LANGUAGE sql AS 'SELECT 0';
            CREATE FUNCTION valid(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN $1 > least_id(); END';
            CREATE TABLE checked (id int PRIMARY KEY CHECK (valid(id)))""", user='shop')
        stalled = "SELECT 1 FROM pg_stat_activity WHERE application_name = 'hapostgres_import_stalled'"
        self.request('start')
        SOURCE.sql('INSERT INTO checked VALUES (1)')
        self.assertRegex(until(lambda: self.send('status')['failure']), 'rejected a replicated change.*ALTER FUNCTION')
        self.assertEqual([], self.send('status')['notices'])
        until(lambda: CLUSTER.sql(stalled))
        self.assertRegex(self.send('start')['error'], 'fail in a restore: checked_id_check.*ALTER FUNCTION')
        SOURCE.sql('ALTER FUNCTION valid SET search_path = public')
        self.request('start', 'verify')
        until(lambda: not CLUSTER.sql(stalled, database='postgres'))


class Scale(Case):
    def test_1500_tables_return_without_logical_wal(self):
        self.configure(CLUSTER, wal_level='replica')
        self.import_tables(1500)


if __name__ == '__main__':
    unittest.main()
