"""Targets, the history of a database between the backup and the target, and interruptions."""
import os
import shutil
import signal
import subprocess
from pathlib import Path

import psycopg2
from database_restores import (
    Refused,
    RestoreCase,
    admin,
    back_up,
    command,
    dump,
    job,
    leftovers,
    load,
    now,
    publish,
    recover,
    restore,
    select,
    sql,
)
from import_servers import run, until

WORKSPACE = Path('/mnt/database.restoring')


def oid_of(name):
    return next(database['oid'] for database in job('live.read') if database['name'] == name)


class Recoveries(RestoreCase):
    def setUp(self):
        super().setUp()
        admin('CREATE DATABASE other')
        sql('CREATE TABLE t AS SELECT 1 AS n', user='shop')
        sql("CREATE TABLE t AS SELECT n, repeat('x', 500) FROM generate_series(1, 100000) n", 'other')
        back_up()

    def assert_restores(self, rows, *arguments):
        warnings = restore(*arguments)
        self.assertEqual(sql('SELECT count(*) FROM t', 'restored'), str(rows))
        return warnings

    def test_each_target_is_reached_without_the_files_of_other_databases(self):
        selected = select()
        sql('DELETE FROM t WHERE n > 99000; VACUUM (FREEZE) t', 'other')
        sql("INSERT INTO t VALUES (2); SELECT pg_create_restore_point('it''s'); INSERT INTO t VALUES (3)")
        position = sql('SELECT pg_current_wal_insert_lsn(); INSERT INTO t VALUES (4)')
        self.assert_restores(4)
        self.assert_restores(3, 'shop', 'lsn', position)
        self.assert_restores(2, 'shop', 'name', "it's")
        self.assert_restores(1, 'shop', 'immediate', '', selected['selection']['path']['backup'])
        self.assertLess(int(run('du', '-sm', WORKSPACE / f"data/base/{oid_of('other')}").split()[0]), 2)
        self.assertAlmostEqual(selected['contents']['size'], int(admin("SELECT pg_database_size('shop')")), delta=1 << 20)
        self.assertEqual(list(Path('/var/lib/pgbackrest/archive').rglob('00000002*')), [])
        job('workspace.remove')
        self.assertFalse(WORKSPACE.exists())

    def test_a_database_is_restored_if_its_drop_was_the_next_commit(self):
        sql('ALTER DATABASE shop CONNECTION LIMIT 9; INSERT INTO t VALUES (2)')
        expected, target = dump('shop'), now()
        admin('DROP DATABASE shop')
        restore('shop', 'time', target)
        self.assertEqual(dump('restored'), expected)
        self.assertRaisesRegex(Refused, 'target: the database did not exist', recover)

    def test_a_database_may_be_renamed_created_or_cloned_after_the_backup(self):
        admin("""
            CREATE DATABASE clone TEMPLATE other STRATEGY FILE_COPY;
            CREATE DATABASE "new = 'ü' %s" TEMPLATE template0 ENCODING WIN1252 LOCALE 'C';
            ALTER DATABASE shop RENAME TO old; ALTER DATABASE other RENAME TO shop""")
        sql("""SET client_encoding = UTF8; CREATE TABLE t AS SELECT '€' AS "ü" """, "new = 'ü' %s")
        target = now()
        admin("""SELECT pg_current_xact_id(); DROP DATABASE "new = 'ü' %s" """)
        self.assert_restores(100000, 'shop', 'time', target)
        self.assert_restores(100000, 'clone', 'time', target)
        self.assert_restores(1, "new = 'ü' %s", 'time', target)
        self.assertEqual(sql('SET client_encoding = UTF8; SELECT "ü" FROM t; SHOW server_encoding', 'restored').split(), ['€', 'WIN1252'])
        self.assertEqual(restore('postgres', 'time', target), [])

    def test_a_tablespace_may_be_created_after_the_backup(self):
        for directory in '/tmp/first', '/tmp/second':
            os.mkdir(directory)
        sql("CREATE TABLESPACE extra LOCATION '/tmp/first'; ALTER TABLE t SET TABLESPACE extra")
        target = now()
        sql('DROP TABLE t; DROP TABLESPACE extra')
        # A real job does not see the member's tablespaces at their paths.
        os.rmdir('/tmp/first')
        recover('shop', 'time', target)
        # The next job has another container.
        os.unlink('/tmp/first')
        self.assertRaisesRegex(Refused, 'missing: .*tablespaces: extra', load)
        admin("CREATE TABLESPACE extra LOCATION '/tmp/second'")
        publish(load())
        self.assertEqual(sql("SELECT n, tablespace FROM t, pg_tables WHERE tablename = 't'", 'restored'), '1|extra')
        admin('DROP DATABASE restored; DROP TABLESPACE extra')

    def test_bad_requests_leave_nothing(self):
        for kind, target, reason in [
            ('time', '2999-01-01 00:00:00.000000+00', 'in the future'), ('lsn', 'FF/0', 'in the future'),
            ('time', '2001-01-01 00:00:00.000000+00', 'before the end of the oldest backup'),
        ]:
            self.assertIn(reason, select('shop', kind, target)['selection']['refusal']['reason'])
        self.assertIsNone(select('shpo')['contents']['size'])
        self.assertRaisesRegex(Refused, 'target: .*similar names at that point are shop', recover, 'shpo')
        self.assertRaisesRegex(Refused, 'target: the archived WAL ends at 20', recover, 'shop', 'name', 'absent')
        self.assertRaisesRegex(Refused, 'space: ', recover, reserve=shutil.disk_usage('/mnt').free - (10 << 20))
        self.assertEqual(list(WORKSPACE.iterdir()), [])

    def test_a_replacement_disconnects_only_its_clients_and_can_be_repeated(self):
        sql("BEGIN; DROP TABLE t; PREPARE TRANSACTION 'undecided'")
        self.assertRegex(recover()['warnings'][0], 'prepared transactions .*: undecided')
        copy, replaced = load(), oid_of('shop')
        own, other = (psycopg2.connect(dbname=name).cursor() for name in ('shop', 'other'))
        self.assertRaisesRegex(Refused, 'rolled back first: undecided', publish, copy, 'shop', replaced)
        own.execute('SELECT 1')
        sql("COMMIT PREPARED 'undecided'")
        for _ in range(2):
            self.assertEqual(publish(copy, 'shop', replaced), {})
        self.assertRaises(psycopg2.Error, own.execute, 'SELECT 1')
        other.execute('SELECT 1')
        self.assertEqual((sql('TABLE t', user='shop'), oid_of('previous')), ('1', replaced))
        job('live.drop', databases={'previous': replaced, 'other': replaced}, staging=True)
        self.assertEqual(admin('SELECT datname FROM pg_database WHERE oid >= 16384 ORDER BY 1').split(), ['other', 'shop'])

    def test_an_interrupted_load_is_closed_and_is_repeated_without_another_recovery(self):
        sql("""
            CREATE FUNCTION slow() RETURNS bool RETURN pg_sleep((SELECT 99 FROM pg_roles WHERE rolname = 'slow')) IS NULL;
            ALTER TABLE t ADD CHECK (slow())""", user='shop')
        recovered = recover(id='same')
        admin('CREATE ROLE slow')
        loading = command('loading.load', reserve=0, database='shop', revocations=[])
        with subprocess.Popen(loading, start_new_session=True, stderr=subprocess.DEVNULL) as process:
            until(lambda: admin("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
            lock = (WORKSPACE / 'data/postmaster.pid').read_text().splitlines()
            shown = run('psql', '-XAt', '-h', lock[4], '-c', """
                SELECT setting FROM pg_settings WHERE name IN ('archive_mode', 'listen_addresses', 'shared_preload_libraries')""")
            os.killpg(process.pid, signal.SIGKILL)
        self.assertEqual(shown.split(), ['off'])
        self.assertRaisesRegex(AssertionError, 'not currently accepting connections', sql, '', 'hapostgres_restore', 'shop')
        self.assertRaisesRegex(AssertionError, 'not permitted to log in', sql, '', 'postgres', 'hapostgres_restore')
        self.assertRaisesRegex(Refused, 'lost: ', publish, {'oid': oid_of('hapostgres_restore')})
        sql('DROP ROLE slow; INSERT INTO t VALUES (2)')
        self.assertEqual(recover(id='same'), recovered)
        publish(load())
        self.assertEqual((sql('TABLE t', 'restored'), leftovers()), ('1', 0))

    def test_the_recommended_hba_line_admits_the_loader(self):
        def use(text):
            file.write_text(text)
            admin('SELECT pg_reload_conf()')

        file = Path('/var/lib/postgresql/data/pg_hba.conf')
        self.addCleanup(use, file.read_text())
        recover()
        use(strict := 'local all all trust\nhost all postgres all trust\nhost all all all reject\n')
        self.assertRaisesRegex(Refused, 'login: ', load)
        use(f'hostssl hapostgres_restore hapostgres_restore samenet scram-sha-256\n{strict}')
        self.assertEqual(load()['rows'], 1)
