"""Two clients of a pool with one server connection. SharedConnectionTests starts PostgreSQL and PgBouncer."""
import subprocess
import unittest
from typing import Any

import psycopg2
import psycopg2.errors

POOL = 'host=127.0.0.1 port=6432 user=app password=secret sslmode=require dbname=shop'
DIRECT = 'host=127.0.0.1 port=5432 user=app password=secret dbname=shop'
SCHEMA = '''
CREATE EXTENSION pg_trgm;
GRANT reader TO app;
SET ROLE app;
CREATE SCHEMA sales;
CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY, previous bigint);
CREATE TABLE once (id int UNIQUE DEFERRABLE INITIALLY DEFERRED);
CREATE SEQUENCE cached CACHE 100;
CREATE FUNCTION run(statement text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE statement; END';
CREATE FUNCTION with_clause() RETURNS text LANGUAGE sql SET lock_timeout = '7s' AS $$ SELECT current_setting('lock_timeout') $$;
CREATE FUNCTION despite_clause() RETURNS text LANGUAGE sql SET lock_timeout = '7s' AS $$ SELECT set_config('lock_timeout', '8s', false) $$;
CREATE FUNCTION take_lock() RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN pg_try_advisory_lock(1); END';
CREATE FUNCTION note_id() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.previous = lastval(); RETURN NEW; END';
CREATE TRIGGER note_id BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION note_id();
CREATE PROCEDURE in_batches() LANGUAGE plpgsql AS $$
DECLARE i int;
BEGIN
  FOR i IN SELECT generate_series(1, 3) LOOP INSERT INTO orders DEFAULT VALUES; COMMIT; PERFORM lastval(); END LOOP;
END $$;
'''
STATE = '''
SELECT pg_backend_pid(), current_user, nullif(current_setting('app.tenant', true), ''),
  ARRAY(SELECT ARRAY[name, setting, source] FROM pg_settings WHERE name NOT LIKE 'transaction%' AND name NOT LIKE '%.%'),
  ARRAY(SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()), ARRAY(SELECT pg_listening_channels()),
  ARRAY(SELECT name FROM pg_cursors), ARRAY(SELECT name FROM pg_prepared_statements WHERE from_sql),
  ARRAY(SELECT objid FROM pg_depend WHERE refobjid = nullif(pg_my_temp_schema(), 0))
'''
TRACKED = [
    'application_name', 'client_encoding', 'DateStyle', 'default_transaction_read_only', 'IntervalStyle', 'search_path',
    'standard_conforming_strings', 'TimeZone',
]
# The statements, by the remedy that their error names.
REJECTED = {
    'SET LOCAL or set_config': [
        "SET app.tenant = 'a'",
        "SELECT set_config('app.tenant', 'a', false)",
        "SET statement_timeout = '1h'",
        'SET enable_seqscan = off',
        'SET random_page_cost = 9',
        'SET extra_float_digits = 0',
        'SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE',
        "SET app.tenant = 'a'; SET LOCAL app.tenant = ''",
        'SELECT despite_clause()',
        'SELECT set_limit(0.9)',
    ],
    'SET LOCAL ROLE': ['SET ROLE reader', "SELECT set_config('role', 'reader', false)"],
    'pg_advisory_xact_lock': [
        'SELECT take_lock()',
        *(
            f'SELECT pg_{attempt}advisory_lock{kind}({key})'
            for attempt in ('', 'try_') for kind in ('', '_shared') for key in ('1', '1, 2')
        ),
    ],
    '"poolMode": "session"': ['LISTEN news'],
    'ON COMMIT DROP': [
        'CREATE TEMP TABLE staged (id int)',
        'CREATE TEMP TABLE staged (id int) ON COMMIT DELETE ROWS',
        'CREATE TABLE pg_temp.staged AS SELECT 1',
        'CREATE TEMP VIEW staged AS SELECT 1',
        'CREATE TEMP SEQUENCE staged',
        'CREATE TYPE pg_temp.staged AS ENUM ()',
        'SET LOCAL search_path = pg_temp; CREATE FUNCTION staged() RETURNS int RETURN 1',
    ],
    'without WITH HOLD': ['DECLARE held CURSOR WITH HOLD FOR SELECT 1'],
    'let the driver prepare it': ['PREPARE one AS SELECT 1'],
}
# Each transaction returns the value 1.
PERMITTED = [
    "SET LOCAL app.tenant = '1'; SELECT current_setting('app.tenant')::int",
    "SELECT set_config('app.tenant', '1', true); SELECT current_setting('app.tenant')::int",
    "SET LOCAL ROLE reader; SELECT (current_user = 'reader')::int",
    "SELECT (with_clause() = '7s')::int",
    "SET lock_timeout = '1s'; SET app.other = 'a'; SET ROLE reader; RESET ALL; RESET ROLE; SELECT 1",
    "SAVEPOINT s; SET lock_timeout = '1s'; CREATE TEMP TABLE staged (); ROLLBACK TO s; SELECT 1",
    "SET lock_timeout = 0; SET LOCAL lock_timeout = '1s'; SELECT 1",
    'SET TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY, DEFERRABLE; SELECT 1',
    'SELECT pg_advisory_xact_lock(1); SELECT pg_try_advisory_xact_lock_shared(1, 2)::int',
    'CREATE TEMP TABLE staged (id serial PRIMARY KEY DEFERRABLE INITIALLY DEFERRED, note text) ON COMMIT DROP; '
    'CREATE TEMP VIEW shown AS TABLE staged; INSERT INTO staged DEFAULT VALUES; SELECT id FROM shown',
    'CREATE TEMP TABLE staged (); DROP TABLE staged; CREATE TABLE lasting (); SELECT 1',
    'DECLARE plain CURSOR FOR SELECT 1; FETCH plain',
    'DECLARE held CURSOR WITH HOLD FOR SELECT 1; CLOSE held; SELECT 1',
    'PREPARE one AS SELECT 1; EXECUTE one; DEALLOCATE one; SELECT 1',
    'NOTIFY news; UNLISTEN news; SELECT 1',
    "SELECT set_config(name, 'on', true) FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query'); SELECT 1",
]
# What drivers send when they connect or reset a connection.
DRIVERS = {
    'Npgsql': [
        'DISCARD ALL',
        'SET SESSION AUTHORIZATION DEFAULT; RESET ALL; CLOSE ALL; UNLISTEN *; SELECT pg_advisory_unlock_all(); DISCARD SEQUENCES; '
        'DISCARD TEMP',
    ],
    'JDBC': [
        'SET extra_float_digits = 3',
        "SET application_name = 'PostgreSQL JDBC Driver'",
        'SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL READ COMMITTED',
        'SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY',
    ],
    'ODBC': ["SET DateStyle = 'ISO'; SET extra_float_digits = 2; SHOW transaction_isolation"],
    'asyncpg': ["SELECT set_config('jit', 'off', false)"],
    'Django': ["SELECT set_config('TimeZone', 'Europe/Berlin', false)"],
    'Rails': [
        "SET client_min_messages TO 'warning'",
        'SET standard_conforming_strings = on',
        'SET intervalstyle = iso_8601',
        "SET SESSION timezone TO 'UTC'",
    ],
    'Sequelize': ["SET client_min_messages TO warning; SET TIME ZONE INTERVAL '+00:00' HOUR TO MINUTE"],
    'Prisma': ['''SET search_path = "public"; SET NAMES 'UTF8' '''],
    'Knex': ['set search_path to "sales","public"'],
}


class Client:
    def __init__(self, address: str) -> None:
        self.connection = psycopg2.connect(address)
        self.connection.autocommit = True

    def row(self, statement: str) -> Any:
        with self.connection.cursor() as cursor:
            cursor.execute(statement)
            return cursor.fetchone() if cursor.description else None

    def value(self, statement: str) -> Any:
        return self.row(statement)[0]


class PoolTest(unittest.TestCase):
    maxDiff = None

    def connect(self, address: str = POOL) -> Client:
        client = Client(address)
        self.addCleanup(client.connection.close)
        return client

    def assert_rejected(self, client: Client, statement: str, remedy: str = '"poolMode": "session"') -> None:
        with self.assertRaises(psycopg2.errors.FeatureNotSupported) as raised:
            client.row(statement)
        self.assertIn(remedy, raised.exception.diag.message_primary)


class Transactions(PoolTest):
    def setUp(self) -> None:
        self.client, self.other = self.connect(), self.connect()
        self.initial = self.state()
        self.assertEqual(self.initial[0], self.client.value('SELECT pg_backend_pid()'))

    def state(self) -> Any:
        """The source of a parameter that PgBouncer tracks changes with each SET that it sends."""
        pid, user, tenant, settings, *rest = self.other.row(STATE)
        return pid, user, tenant, [row[:2] if row[0] in TRACKED else row for row in settings], rest

    def assert_unchanged(self) -> None:
        self.assertEqual(self.initial, self.state())

    def test_session_state_fails_and_does_not_remain(self) -> None:
        for remedy, statements in REJECTED.items():
            for statement in statements:
                for form in (
                    statement,
                    f'BEGIN; SAVEPOINT s; {statement}; RELEASE s; COMMIT',
                    f'SELECT run($${statement}$$)',
                    f'DO $do$ BEGIN EXECUTE $${statement}$$; COMMIT; END $do$',
                ):
                    with self.subTest(form):
                        try:
                            self.assert_rejected(self.client, form, remedy)
                        finally:
                            self.client.row('ROLLBACK')
                        self.assert_unchanged()

    def test_transaction_state_works_and_does_not_remain(self) -> None:
        for statement in PERMITTED:
            with self.subTest(statement):
                self.client.row('BEGIN')
                try:
                    self.assertEqual(1, self.client.value(statement))
                finally:
                    self.client.row('COMMIT')
                self.assert_unchanged()

    def test_drivers_connect_without_affecting_others(self) -> None:
        for driver, statements in DRIVERS.items():
            with self.subTest(driver):
                client = self.connect()
                for statement in statements:
                    client.row(statement)
                    self.assert_unchanged()
                self.assert_rejected(client, "SET app.tenant = 'a'")

    def test_tracked_parameters_stay_with_their_client(self) -> None:
        self.client.row('SET search_path = sales; SET default_transaction_read_only = on')
        query = "SELECT current_schema, current_setting('transaction_read_only')"
        for _ in range(2):
            self.assertEqual(('public', 'off'), self.other.row(query))
            self.assertEqual(('sales', 'on'), self.client.row(query))

    def test_a_rejected_commit_writes_nothing(self) -> None:
        self.assert_rejected(self.client, "BEGIN; INSERT INTO once VALUES (7); SET app.tenant = 'a'; COMMIT")
        self.assertEqual(0, self.other.value('SELECT count(*) FROM once'))

    def test_a_prepared_transaction_cannot_leave_state(self) -> None:
        self.assert_rejected(self.client, "BEGIN; SET app.tenant = 'a'; PREPARE TRANSACTION 'one'")
        self.assert_unchanged()
        self.client.row("BEGIN; SET LOCAL app.tenant = 'a'; PREPARE TRANSACTION 'one'")
        self.client.row("COMMIT PREPARED 'one'")

    def test_other_errors_leave_no_state(self) -> None:
        for statement in (
            'PREPARE one AS SELECT 1; SELECT 1 / 0',
            'DECLARE a CURSOR WITH HOLD FOR SELECT 1; DECLARE b CURSOR WITH HOLD FOR SELECT 1 / (random() * 0)::int',
            'DECLARE b CURSOR WITH HOLD FOR SELECT 1; DECLARE a CURSOR WITH HOLD FOR SELECT 1 / (random() * 0)::int',
        ):
            with self.subTest(statement):
                self.assertRaises(psycopg2.errors.DivisionByZero, self.client.row, statement)
                self.assert_unchanged()

    def test_statements_with_several_transactions_work(self) -> None:
        for statement in 'CALL in_batches()', 'CREATE INDEX CONCURRENTLY ON orders (id)', 'VACUUM ANALYZE orders':
            self.client.row(statement)
        self.assert_unchanged()

    def test_the_extended_protocol_is_checked(self) -> None:
        def run(local: str) -> subprocess.CompletedProcess[str]:
            command = ['pgbench', '--no-vacuum', '--protocol=prepared', '--client=1', '--transactions=3', '--file=-', POOL]
            return subprocess.run(command, input=f"SELECT set_config('app.tenant', 'a', {local})", text=True, capture_output=True)

        self.assertEqual(0, run('true').returncode)
        self.assertIn('the setting "app.tenant" would remain', run('false').stderr)
        self.assert_unchanged()

    def test_sequence_values_do_not_reach_other_clients(self) -> None:
        for query in "SELECT currval('orders_id_seq')", 'SELECT lastval()':
            number, previous = self.client.row('INSERT INTO orders DEFAULT VALUES RETURNING id, previous')
            self.assertEqual(number, previous)
            self.assertRaises(psycopg2.errors.ObjectNotInPrerequisiteState, self.other.row, query)
            self.assertEqual(number + 1, self.client.value(f"SELECT nextval('orders_id_seq'); {query}"))

    def test_cached_sequence_values_are_not_wasted(self) -> None:
        self.assertEqual([1, 2], [self.client.value("SELECT nextval('cached')") for _ in range(2)])

    def test_a_seed_ends_with_its_transaction(self) -> None:
        for seed in 'SELECT setseed(0.5)', 'SET seed = 0.5':
            first = self.client.value(f'{seed}; SELECT random()')
            self.assertEqual(first, self.client.value(f'{seed}; SELECT random()'))
            self.client.row(seed)
            self.assertNotEqual(first, self.other.value('SELECT random()'))


class Roles(PoolTest):
    def test_statement_pooling_is_checked(self) -> None:
        self.assert_rejected(self.connect(f'{POOL} user=single'), "SET app.tenant = 'a'")

    def test_transaction_pooling_is_checked(self) -> None:
        self.assert_rejected(self.connect(), "SET app.tenant = 'a'")

    def test_session_pooling_and_direct_connections_keep_state(self) -> None:
        # The name "app_jobs" contains the name of a role with another mode.
        for address in f'{POOL} user=app_jobs', DIRECT:
            client = self.connect(address)
            client.row("SET app.tenant = 'a'; LISTEN news; SELECT pg_try_advisory_lock(2); CREATE TEMP TABLE staged AS SELECT 1")
            self.assertEqual(('a', 'news', 1), client.row("SELECT current_setting('app.tenant'), pg_listening_channels(), * FROM staged"))


class Replicas(PoolTest):
    def test_read_pools_are_checked(self) -> None:
        client = self.connect(f'{POOL} dbname=shop_replicas')
        self.assertTrue(client.value("SET LOCAL app.tenant = 'a'; SELECT pg_is_in_recovery()"))
        for statement in "SET app.tenant = 'a'", 'SELECT pg_advisory_lock(1)', 'DECLARE held CURSOR WITH HOLD FOR SELECT 1':
            self.assert_rejected(client, statement)


Client('host=/tmp user=postgres dbname=shop').row(SCHEMA)
unittest.main()
