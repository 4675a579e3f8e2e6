"""The agent's upgrade jobs with real servers. pg_upgrade accepts equal versions, so one image is enough."""
import dataclasses
import json
import os
import re
import shutil
import signal
import subprocess
import unittest
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from hapg_agent.common.disk import remove
from hapg_agent.common.server import CHECKPOINT, SYSTEM_ID
from hapg_agent.common.system import Failure, retry, run
from hapg_agent.pgbouncer import control, pause
from hapg_agent.storage import installation
from hapg_agent.storage.directory import DATA, HOME
from hapg_agent.upgrade import checks, completion, member, rehearsal, relink, shutdown, slots, sql
from hapg_agent.upgrade.server import old_server
from hapg_agent.upgrade.settings import WORK, Settings
from hapg_agent.upgrade.store import Phase

SETTINGS = Settings(**{
    **{field.name: '' for field in dataclasses.fields(Settings)},
    'id': 'test', 'old_version': 17, 'new_version': 17, 'leader': 'a', 'replicas': ['b'], 'kept': 'c', 'superuser': 'postgres',
    'new_configuration': {'synchronous_mode': 'quorum', 'slots': {}, 'postgresql': {'parameters': {'wal_level': 'logical'}}},
    'pinned_extensions': {}, 'extension_check': Path(__file__).with_name('extension-check.sql').read_text(),
})
SERVER = sql.Connector(host='/tmp', user='postgres', options=sql.options(17))
PROGRAMS = HOME / 'programs'
ODD_NAME = "a 'b' c=d"
OUTDATED = 'SELECT name FROM pg_available_extensions WHERE installed_version <> default_version'
ACCESS = """
    SELECT datname, has_database_privilege('tenant', d.oid, 'CONNECT'), has_schema_privilege('tenant', 'public', 'USAGE'),
        has_function_privilege('tenant', 'pg_sleep(float8)', 'EXECUTE'), relacl::text, relrowsecurity, pg_get_expr(polqual, polrelid)
    FROM pg_database d, pg_policy JOIN pg_class c ON c.oid = polrelid ORDER BY 1"""


def setUpModule():
    os.environ['PGCTLTIMEOUT'] = '300'
    installation.export(17, PROGRAMS)


def execute(*statements, database='postgres'):
    with SERVER.connect(database) as session:
        session.run('SET search_path = public')
        return [session.run(statement) for statement in statements][-1]


def start(data=DATA, port=5432):
    (data / 'pg_hba.conf').write_text('local all,replication all trust')
    run('pg_ctl', '-D', data, '-l', '/tmp/log', '-o', f'-k /tmp -p {port} -c fsync=off -c max_prepared_transactions=1', 'start')


def stop(data=DATA):
    run('pg_ctl', '-D', data, 'stop')


def create(*options):
    remove(DATA)
    # Without these timers, the servers behave the same on a slow machine.
    timers = ['--set=autovacuum=off', '--set=wal_sender_timeout=0', '--set=wal_receiver_timeout=0']
    run('initdb', '--no-sync', '-c', 'wal_level=logical', *timers, *options, DATA)
    start()


def with_programs(directory):
    remove(directory)
    directory.mkdir()
    (directory / 'programs').symlink_to(PROGRAMS)
    return directory


class Checks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        create('--data-checksums')
        cls.addClassCleanup(stop)

    def trial(self):
        with mock.patch.object(sql, 'old_leader', return_value=SERVER):
            result = rehearsal.check(SETTINGS, with_programs(HOME / 'trial'))
        self.assertFalse((HOME / 'trial').exists())
        return result

    def test_obstacles_are_named(self):
        execute("BEGIN; PREPARE TRANSACTION 'pending'", 'CREATE DATABASE closed ALLOW_CONNECTIONS false')
        execute('SET allow_in_place_tablespaces = on', "CREATE TABLESPACE fast LOCATION ''")
        self.addCleanup(execute, "ROLLBACK PREPARED 'pending'", 'DROP DATABASE closed', 'DROP TABLESPACE fast')
        self.assertRegex(' '.join(self.trial()['obstacles']), 'pending.*fast.*closed')

    def test_what_is_not_preserved_is_named(self):
        execute(
            "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')", "SELECT pg_create_physical_replication_slot('standby')",
            "SELECT pg_create_physical_replication_slot('b')", 'CREATE UNLOGGED TABLE cache ()',
        )
        self.addCleanup(execute, 'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots', 'DROP TABLE cache')
        self.assertRegex(' '.join(checks.warnings(SETTINGS, SERVER)), r': cdc\..*: standby\..*: postgres.public.cache\.')

    def test_a_failed_check_of_pg_upgrade_names_the_object(self):
        execute('CREATE TABLE handlers (handler regproc)')
        self.addCleanup(execute, 'DROP TABLE handlers')
        self.assertIn('public.handlers.handler', self.trial()['obstacles'][0])

    def test_only_keys_with_a_changed_collation_are_rejected(self):
        execute(f'CREATE DATABASE "{ODD_NAME}"')
        self.addCleanup(execute, f'DROP DATABASE "{ODD_NAME}"')
        execute(
            f"""CREATE COLLATION changed (provider = icu, locale = 'de', version = '1');
            CREATE TYPE pair AS (name text COLLATE changed);
            CREATE TABLE t (id int PRIMARY KEY, name text COLLATE changed, pairs pair[], same text COLLATE "de-x-icu" UNIQUE);
            CREATE INDEX by_column ON t (name);
            CREATE INDEX by_predicate ON t (id) WHERE name > 'm';
            CREATE INDEX by_type ON t (pairs);
            CREATE INDEX by_bytes ON t (name COLLATE "C");
            CREATE TABLE ranges (name text COLLATE changed) PARTITION BY RANGE (name);
            ALTER DATABASE "{ODD_NAME}" SET default_transaction_read_only = on""",
            database=ODD_NAME,
        )
        [obstacle] = self.trial()['obstacles']
        named = [part.split()[0] for part in obstacle.split(f'{ODD_NAME}.public.')[1:]]
        self.assertEqual(['by_column', 'by_predicate', 'by_type', 'ranges'], named, obstacle)

    def test_only_keys_that_fold_case_differently_in_version_18_are_rejected(self) -> None:
        schema = """
            CREATE EXTENSION pg_trgm; CREATE EXTENSION ltree; CREATE DOMAIN document AS tsvector;
            CREATE FUNCTION parsed(t text) RETURNS tsvector IMMUTABLE RETURN to_tsvector('simple', t);
            CREATE FUNCTION "Quoted one"(t text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT public.PARSED(t)::text';
            CREATE FUNCTION nested(t text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN public."Quoted one"(t); END';
            CREATE FUNCTION dynamic(t text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN EXECUTE t INTO t; RETURN t; END';
            CREATE FUNCTION near(t text) RETURNS real IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN t<->'a'; END$$;
            CREATE FUNCTION harmless(t text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT btrim(t)';
            CREATE TABLE t (
              body text PRIMARY KEY, j jsonb, path ltree UNIQUE, v tsvector, vs document[], g text GENERATED ALWAYS AS (nested(body)) STORED
            );
            CREATE MATERIALIZED VIEW m AS SELECT nested(body) FROM t;
            CREATE INDEX by_dynamic ON t (dynamic(body));
            CREATE INDEX by_json ON t USING gin (to_tsvector('simple', j));
            CREATE INDEX by_ltree ON t USING gist (path);
            CREATE INDEX by_operator ON t (near(body));
            CREATE INDEX by_predicate ON t (body) WHERE to_tsvector('simple', body) @@ 'a';
            CREATE INDEX by_trigram ON t USING gin (body gin_trgm_ops);
            CREATE INDEX by_view ON m USING gist (nested gist_trgm_ops);
            CREATE INDEX by_wrapper ON t (nested(body));
            CREATE TABLE by_partition (body text) PARTITION BY LIST (nested(body));
            CREATE INDEX ON t USING gin (v);
            CREATE INDEX ON t (harmless(body))"""
        providers = {
            'icu': "icu ICU_LOCALE 'de-DE'", 'builtin': "builtin BUILTIN_LOCALE 'C.UTF-8' LC_CTYPE 'C'", 'libc': 'libc',
            'standard': "builtin LOCALE 'C.UTF-8'",
        }
        for database, provider in providers.items():
            execute(f'CREATE DATABASE {database} TEMPLATE template0 ENCODING UTF8 LOCALE_PROVIDER {provider}')
            self.addCleanup(execute, f'DROP DATABASE {database}')
            execute(schema, database=database)
        to_18 = dataclasses.replace(SETTINGS, new_version=18)
        for check, names in (checks.obstacles, re.findall(r'by_\w+', schema)), (checks.warnings, ['m', 't.g', 't.v', 't.vs']):
            [message] = check(to_18, SERVER)
            expected = [f'{database}.public.{name}' for database in ('builtin', 'icu') for name in names]
            self.assertCountEqual(expected, re.findall(r'\w+\.public[\w.]*\w', message))
            self.assertEqual([], check(SETTINGS, SERVER))

    def test_a_noexec_mount_is_rejected(self) -> None:
        self.assertGreater(installation.usable_space(HOME), 0)
        # Docker mounts this directory with noexec.
        self.assertRaisesRegex(Failure, 'noexec', installation.usable_space, Path('/dev/shm'))

    def test_an_extension_is_not_updated_if_its_script_could_call_a_function_of_another_role(self) -> None:
        execute(
            f"""CREATE ROLE tenant; CREATE SCHEMA "{ODD_NAME}" AUTHORIZATION tenant; SET search_path = "{ODD_NAME}";
            CREATE EXTENSION pg_buffercache VERSION '1.4'; CREATE EXTENSION pg_prewarm VERSION '1.1';
            CREATE EXTENSION pg_trgm VERSION '1.5';
            SET ROLE tenant; CREATE FUNCTION pg_buffercache_evict(text) RETURNS int RETURN 1"""
        )
        self.addCleanup(execute, 'DROP OWNED BY tenant CASCADE', 'DROP ROLE tenant')
        with mock.patch.object(sql, 'new_leader', return_value=SERVER), mock.patch.object(completion, 'log') as log:
            completion.update_catalogs(SETTINGS)
        self.assertEqual([('pg_buffercache',)], execute(OUTDATED))
        log.assert_called_once()
        self.assertRegex(log.call_args.args[0], r'pg_buffercache UPDATE.*database postgres.*evict\(text\) \(owner tenant\)')

    def test_an_extension_that_cannot_be_checked_fails_the_step(self) -> None:
        execute("CREATE EXTENSION pg_prewarm VERSION '1.1'", "BEGIN; PREPARE TRANSACTION 'open'")
        self.addCleanup(execute, "ROLLBACK PREPARED 'open'", 'DROP EXTENSION pg_prewarm')
        with mock.patch.object(sql, 'new_leader', return_value=SERVER):
            self.assertRaisesRegex(Failure, 'pg_prewarm.*lock timeout', completion.update_catalogs, SETTINGS)
        self.assertEqual([('pg_prewarm',)], execute(OUTDATED))


class Poolers(unittest.TestCase):
    """The job "stop" with a real PgBouncer."""

    def setUp(self) -> None:
        create()
        self.addCleanup(lambda: shutdown.leader_serves() and stop())
        with_programs(WORK)
        Path('/tmp/users').write_text('"postgres" ""\n')
        Path('/tmp/pooler.ini').write_text(
            '[databases]\n* = host=/tmp\n[pgbouncer]\nlisten_addr = 127.0.0.1\npool_mode = transaction\nauth_type = trust\n'
            'auth_file = /tmp/users\nadmin_users = postgres\n'
        )
        pooler = self.enterContext(subprocess.Popen(['/tmp/pgbouncer', '-q', '/tmp/pooler.ini'], env={'LD_LIBRARY_PATH': '/tmp'}))
        self.addCleanup(pooler.kill)
        self.cluster = mock.Mock(**{'poolers.tasks': '127.0.0.1'})
        self.console = sql.Connector(host='127.0.0.1', port='6432', dbname='pgbouncer', user='postgres')
        self.enterContext(mock.patch.object(control, 'console', return_value=self.console))
        retry(self.state, 120)
        self.enterContext(mock.patch.object(shutdown, 'Store')).return_value.patroni.return_value = '{"pause": true}'
        self.enterContext(mock.patch.object(sql, 'remote', return_value=SERVER))

    def state(self) -> str:
        return self.console.psql('SHOW STATE')

    def assert_failure(self, message: str, paused: str) -> None:
        self.assertRaisesRegex(Failure, message, shutdown.stop, self.cluster, dataclasses.replace(SETTINGS, poolers=True))
        self.assertRegex(self.state(), rf'paused +\| {paused}')

    def test_a_failure_resumes_the_pooler_unless_the_leader_has_stopped(self) -> None:
        with sql.Connector(host='127.0.0.1', port='6432', user='postgres').connect() as client:
            client.run('BEGIN')
            self.assert_failure('long-running transactions', paused='no')
            client.run('COMMIT')
        self.enterContext(mock.patch.object(pause, 'DRAIN', 120))
        execute("BEGIN; PREPARE TRANSACTION 'late'")
        self.assert_failure('prepared transactions', paused='no')
        execute("ROLLBACK PREPARED 'late'")
        with mock.patch.object(shutdown, 'archive', lambda _: signal.raise_signal(signal.SIGTERM)):
            self.assert_failure('SIGTERM', paused='no')
        with mock.patch.object(shutdown, 'stop_replicas', side_effect=Failure('a replica lags')):
            self.assert_failure('a replica lags', paused='yes')


class Killed(BaseException):
    pass


def killed_after(function: Callable[..., object]) -> Callable[..., None]:
    def call(*arguments: object) -> None:
        function(*arguments)
        raise Killed

    return call


class Slots(unittest.TestCase):
    def test_only_a_slot_without_unconfirmed_changes_is_carried_over(self) -> None:
        create()
        execute('CREATE TABLE t (id int)')
        for name in 'stopped', 'advanced', 'connected':
            execute(f"SELECT pg_create_logical_replication_slot('{name}', 'test_decoding')")
        execute('INSERT INTO t VALUES (1)', "SELECT pg_replication_slot_advance('advanced', pg_current_wal_lsn())", 'CREATE TABLE u ()')
        consumer = subprocess.Popen('pg_recvlogical -h /tmp -d postgres -S connected --start -n -F2 -s2 -f /tmp/x'.split())
        self.addCleanup(consumer.kill)
        assert member.wait_until(lambda: execute("SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'"), 60)
        with SERVER.connect() as session:
            state = json.loads(json.dumps(slots.read(session)))
        stop()
        consumed = slots.consumed(old_server(SETTINGS, with_programs(WORK)), state)
        self.assertEqual(['advanced', 'connected'], sorted(slot[1] for slot in consumed))


class Members(unittest.TestCase):
    """The members take turns in the one home directory. The cluster has no checksums and small WAL segments."""

    @classmethod
    def setUpClass(cls):
        create('--wal-segsize=1')
        execute("CREATE TABLE t (id serial PRIMARY KEY, value text); INSERT INTO t (value) VALUES ('old')")
        execute('CREATE UNLOGGED TABLE cache AS SELECT 1', "SELECT lo_from_bytea(1, 'large')")
        execute('CREATE ROLE tenant; GRANT SELECT ON t TO tenant')
        execute('ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON t USING (id = 0)')
        execute('REVOKE USAGE ON SCHEMA public FROM PUBLIC', 'REVOKE EXECUTE ON FUNCTION pg_sleep FROM PUBLIC', 'CREATE DATABASE open')
        execute('REVOKE ALL ON DATABASE postgres, template1 FROM PUBLIC')
        cls.access = execute(ACCESS)
        cls.table = execute("SELECT pg_relation_filepath('t')")[0][0]
        run('pg_basebackup', '-h', '/tmp', '-D', HOME / 'replica', '-R', '-c', 'fast', '--no-sync', '-C', '-S', 'b')
        start(HOME / 'replica', 5433)
        stop(HOME / 'replica')
        shutil.copytree(HOME / 'replica', HOME / 'lagging')
        start(HOME / 'replica', 5433)
        execute("UPDATE t SET value = 'new'")
        with sql.Connector(host='/tmp', port='5433').connect() as replica:
            assert member.wait_until(lambda: replica.value('SELECT value FROM t') == 'new', 120)
            stop()
            control = old_server(SETTINGS, with_programs(WORK)).control()
            assert member.wait_until(lambda: replica.value('SELECT pg_last_wal_replay_lsn() > %s', control[CHECKPOINT]), 120)
        stop(HOME / 'replica')
        DATA.rename(HOME / 'leader')
        cls.stopped = {'phase': Phase.STOPPED, 'checkpoint': control[CHECKPOINT], 'system_id': control[SYSTEM_ID], 'slots': []}

    def setUp(self):
        self.state = dict(self.stopped, revision=1)
        self.store = self.enterContext(mock.patch.object(member, 'Store')).return_value
        self.store.configuration_revision.return_value = 1
        self.store.read.return_value = self.state
        self.store.phase.side_effect = lambda: self.state['phase']
        self.store.advance.side_effect = lambda _, phase, *operations, **facts: self.state.update(facts, phase=phase)
        self.enterContext(mock.patch.object(member, 'wait_until', side_effect=Killed))
        self.enterContext(mock.patch.object(member, 'subprocess'))
        self.enterContext(mock.patch.object(member, 'fetch', lambda *_: shutil.copy(HOME / 'package', relink.PACKAGE)))

    def become(self, name, data):
        remove(DATA)
        shutil.copytree(HOME / data, DATA)
        with_programs(WORK)
        member.prepare(SETTINGS, name)

    def assert_data(self, upgraded):
        start()
        try:
            rows = execute("SELECT value, encode(lo_get(1), 'escape'), system_identifier::text FROM t, pg_control_system()")
            self.assertEqual(self.access, execute(ACCESS))
        finally:
            stop()
        self.assertEqual([('new', 'large', upgraded)], [(*row[:2], row[2] != self.stopped['system_id']) for row in rows])

    def test_an_interrupted_leader_continues_and_only_an_identical_replica_is_relinked(self):
        self.become('a', 'leader')
        with mock.patch.object(relink, 'pack', side_effect=Killed), self.assertRaises(Killed):
            member.upgrade(SETTINGS, 'a')
        self.assertFalse((DATA / 'global/pg_control').exists())
        member.upgrade(SETTINGS, 'a')
        self.assert_data(upgraded=True)
        configuration = self.store.configure.call_args.args[0]
        self.assertEqual(('quorum', True), (configuration['synchronous_mode'], configuration['synchronous_mode_strict']))
        shutil.copy(relink.PACKAGE, HOME / 'package')

        self.become('b', 'lagging')
        member.upgrade(SETTINGS, 'b')
        self.assertFalse(DATA.exists())

        self.become('b', 'replica')
        (DATA / self.table).unlink()
        member.upgrade(SETTINGS, 'b')
        self.assertFalse(DATA.exists())

        self.become('b', 'replica')
        inode = (DATA / self.table).stat().st_ino
        member.upgrade(SETTINGS, 'b')
        self.assertEqual(inode, (DATA / self.table).stat().st_ino)
        self.assert_data(upgraded=True)

        self.assertRaises(Killed, member.revert, SETTINGS)
        self.state['phase'] = Phase.ROLLED_BACK
        member.revert(SETTINGS)
        self.assertEqual((False, True), (DATA.exists(), (HOME / 'data.before-test' / self.table).exists()))

    def test_a_replica_that_is_killed_after_each_step_is_still_relinked(self) -> None:
        self.become('a', 'leader')
        member.upgrade(SETTINGS, 'a')
        shutil.copy(relink.PACKAGE, HOME / 'package')
        self.become('b', 'replica')
        inode = (DATA / self.table).stat().st_ino
        steps = [
            (member, 'write', {DATA}),
            (os, 'link', {DATA, member.NEW}),
            (relink, 'unpack', {DATA, member.NEW}),
            (member, 'rename', {member.OLD, member.NEW}),
            (member, 'rename', {member.OLD, DATA}),
            (member, 'write', {member.OLD, DATA, member.DONE}),
        ]
        for module, name, expected in steps:
            with mock.patch.object(module, name, killed_after(getattr(module, name))):
                self.assertRaises(Killed, member.upgrade, SETTINGS, 'b')
            self.assertEqual(expected, {path for path in (DATA, member.OLD, member.NEW, member.DONE) if path.exists()}, name)
        member.upgrade(SETTINGS, 'b')
        self.assertEqual(inode, (DATA / self.table).stat().st_ino)
        self.assert_data(upgraded=True)

    def test_the_leader_reverts_in_place_if_patroni_was_resumed(self):
        self.become('a', 'leader')
        self.store.configuration_revision.return_value = 2
        self.assertRaises(Killed, member.upgrade, SETTINGS, 'a')
        self.assertEqual((Phase.FAILED, False), (self.state['phase'], (DATA / 'global/pg_control').exists()))
        self.state['phase'] = Phase.ROLLED_BACK
        member.clean(SETTINGS)
        member.revert(SETTINGS)
        self.assert_data(upgraded=False)
        self.assertFalse(WORK.exists())

    def test_a_leader_that_ran_after_the_replicas_stopped_is_not_upgraded(self):
        self.become('a', 'leader')
        self.assert_data(upgraded=False)
        self.assertRaises(Killed, member.upgrade, SETTINGS, 'a')
        self.assertEqual(Phase.FAILED, self.state['phase'])

    def test_the_stored_settings_have_the_fields_of_release_aade93c3(self):
        self.become('c', 'replica')
        released = (
            'member id old_version new_version leader replicas kept domain port rest_port superuser etcd prefix old_configuration '
            'new_configuration poolers pooler_console pools_sessions pinned_extensions extension_check collations trial_seconds timeout'
        )
        self.assertCountEqual(released.split(), json.loads(member.SETTINGS.read_text()))

    def test_the_kept_member_waits_for_the_finish(self):
        self.become('c', 'replica')
        self.state['phase'] = Phase.COMMITTED
        self.assertRaises(Killed, member.upgrade, SETTINGS, 'c')
        self.assert_data(upgraded=False)


if __name__ == '__main__':
    unittest.main()
