"""A restore does not harm other databases or a member's disk, and another tenant cannot block it."""
import contextlib
import os
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg2
from database_restores import Refused, RestoreCase, admin, back_up, job, leftovers, load, publish, recover, server_log, sql
from import_servers import until


class Neighbors(RestoreCase):
    def setUp(self):
        super().setUp()
        sql("""
            CREATE FUNCTION waits() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
                WHILE EXISTS (SELECT FROM pg_roles WHERE rolname = 'slow') LOOP PERFORM pg_sleep(0.2); END LOOP; RETURN true; END $$;
            CREATE MATERIALIZED VIEW last_step AS SELECT waits()""", user='shop')
        back_up()
        recover()

    @contextlib.contextmanager
    def paused_load(self, reserve=0):
        admin('CREATE ROLE slow')
        with ThreadPoolExecutor() as pool:
            loading = pool.submit(load, reserve)
            try:
                until(lambda: loading.done() or admin("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
                yield loading
            finally:
                admin('DROP ROLE slow')

    def test_a_full_disk_of_the_server_stops_the_load_after_the_rows(self):
        # This file system is not that of the private copy.
        os.mkdir('/var/lib/pgbackrest/small')
        admin("CREATE TABLESPACE small LOCATION '/var/lib/pgbackrest/small'")
        self.addCleanup(admin, 'DROP TABLESPACE small')
        with self.paused_load(shutil.disk_usage('/var/lib/pgbackrest').free - (30 << 20)) as loading:
            self.assertFalse(loading.done())
            (filler := Path('/var/lib/pgbackrest/filler')).write_bytes(bytes(40 << 20))
            self.addCleanup(filler.unlink)
            self.assertRaisesRegex(Refused, 'space: .* on the disk of patroni-a', loading.result, 180)
        self.assertEqual(leftovers(), 0)

    def test_a_database_or_role_with_the_reserved_name_is_kept(self):
        for kind, options in ('DATABASE', ''), ('DATABASE', 'ALLOW_CONNECTIONS false'), ('ROLE', ''):
            admin(f'CREATE {kind} hapostgres_restore {options}')
            self.assertRaisesRegex(Refused, f'{kind.lower()}-exists: ', load)
            job('live.drop', databases={}, staging=True)
            admin(f'ALTER {kind} hapostgres_restore RENAME TO "kept {options}"')
        self.assertEqual(publish(load()), {})

    def test_the_incomplete_copy_of_the_previous_release_is_replaced(self):
        admin("""
            CREATE ROLE hapostgres_restore; ALTER ROLE hapostgres_restore SET session_replication_role = replica;
            CREATE DATABASE hapostgres_restore ALLOW_CONNECTIONS false; GRANT CREATE ON TABLESPACE pg_default TO hapostgres_restore""")
        publish(load())
        self.assertEqual(leftovers(), 0)

    def test_a_grant_of_another_tenant_blocks_nothing_and_runs_no_trigger(self):
        admin('CREATE DATABASE other OWNER clerk; CREATE DATABASE closed OWNER clerk')
        sql("""
            CREATE FUNCTION fire() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE LOG 'fired as %', current_user; END $$;
            CREATE EVENT TRIGGER fire ON ddl_command_start EXECUTE FUNCTION fire(); ALTER EVENT TRIGGER fire ENABLE ALWAYS""", 'other')
        with contextlib.closing(psycopg2.connect(dbname='other', user='clerk')) as uncommitted:
            with self.paused_load() as loading:
                for database in 'closed', 'other':
                    sql(f'CREATE TABLE t (); GRANT ALL ON t TO hapostgres_restore; GRANT ALL ON DATABASE {database} TO hapostgres_restore',
                        database, 'clerk')
                sql('ALTER DATABASE closed ALLOW_CONNECTIONS false', 'other', 'clerk')
                uncommitted.cursor().execute('GRANT ALL ON SCHEMA public TO hapostgres_restore; ALTER DATABASE other CONNECTION LIMIT 9')
            self.assertRegex(str(publish(loading.result())), r'hapostgres_restore_\d+.*remains')
            publish(load(), 'second')
        self.assertIn('fired as clerk', server_log())
        self.assertNotIn('fired as postgres', server_log())
        admin('DROP DATABASE other (FORCE); DROP DATABASE closed')
        self.assertEqual((publish(load(), 'third'), leftovers()), ({}, 0))
