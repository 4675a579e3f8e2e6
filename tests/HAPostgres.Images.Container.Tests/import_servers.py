"""Two real servers and the import service in one container. SOURCE_BIN selects the programs of another version for the source."""
import contextlib
import json
import os
import signal
import ssl
import subprocess
import threading
import time
import unittest
import urllib.request
from pathlib import Path

import psycopg2

SECRETS = Path('/run/secrets')
PASSWORD = "it's a \\secret: ü"
AGENT = 'from hapg_agent.contract import main; main()'
# Runs the service, which exits when it reaches the point with the number in /tmp/crash. Each change of the state has two points.
CRASHING = f'''
import os, pathlib
from hapg_agent.importer import state
save, file = state.Store.save, pathlib.Path('/tmp/crash')
def point():
    if file.exists():
        file.write_text(str(left := int(file.read_text()) - 1))
        if left == 0:
            file.unlink()
            os.killpg(0, 9)
state.Store.save = lambda *arguments, **changes: (point(), save(*arguments, **changes), point())
{AGENT}
'''
# What a dump does not show of the tables: the order and origin of their columns, and the names and origin of their constraints.
STRUCTURE = """
    SELECT concat_ws(' ', c.oid::regclass, ARRAY(SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = c.oid ORDER BY inhseqno),
        ARRAY(SELECT (attname, attislocal, attinhcount, attnotnull, attstorage, attgenerated, pg_get_expr(adbin, adrelid))
            FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
            WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum),
        ARRAY(SELECT (conname, conislocal, coninhcount, pg_get_constraintdef(oid)) FROM pg_constraint
            WHERE conrelid = c.oid AND contype <> 'n' ORDER BY conname))
    FROM pg_class c WHERE oid >= 16384 AND relkind IN ('r', 'p', 'f') AND relnamespace::regnamespace::text <> 'hapostgres_import'
    ORDER BY 1"""
# Runs the importer with replication connections that go to a closed port.
WITHOUT_REPLICATION = f'''
from hapg_agent.importer import sql
sql.Server.replicate = lambda server, database: server.connect(database, port=5499)
{AGENT}
'''


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, **options)
    assert result.returncode == 0, result.stderr or result.stdout
    return result.stdout


def until(condition):
    deadline = time.monotonic() + 180
    while not (result := condition()):
        assert time.monotonic() < deadline, 'the condition did not become true'
        time.sleep(0.1)
    return result


class Server:
    def __init__(self, address, port, programs=''):
        self.address, self.port, self.programs, self.data = address, port, programs, Path(f'/tmp/{port}')

    def create(self):
        run(Path(self.programs, 'initdb'), '--no-sync', '--auth-host=scram-sha-256', '--locale=C.UTF-8', self.data)
        (self.data / 'postgresql.conf').write_text(f"""
            listen_addresses = '{self.address}'\n port = {self.port}\n unix_socket_directories = '/tmp'\n fsync = off
            wal_level = logical\n max_prepared_transactions = 1\n password_encryption = 'scram-sha-256'\n shared_buffers = 32MB
            ssl = on\n ssl_cert_file = '{SECRETS}/server.crt'\n ssl_key_file = '{SECRETS}/server.crt.key'""")
        self.control('start')
        self.sql(f'ALTER ROLE postgres PASSWORD $${PASSWORD}$$', database='postgres')

    def control(self, *arguments):
        run(Path(self.programs, 'pg_ctl'), '-D', self.data, '-l', f'{self.data}.log', '-t', '300', *arguments)

    def connect(self, database='shop', user='postgres'):
        connection = psycopg2.connect(host='/tmp', port=self.port, dbname=database, user=user)
        connection.autocommit = True
        return contextlib.closing(connection)

    def sql(self, *statements, **login):
        with self.connect(**login) as connection, connection.cursor() as cursor:
            for statement in statements:
                cursor.execute(statement)
            return [row[0] for row in cursor] if cursor.description else []

    @contextlib.contextmanager
    def opened(self):
        [allowed] = self.sql("SELECT datallowconn FROM pg_database WHERE datname = 'shop'", database='postgres')
        self.sql('ALTER DATABASE shop ALLOW_CONNECTIONS true', database='postgres')
        yield
        self.sql(f'ALTER DATABASE shop ALLOW_CONNECTIONS {allowed}', database='postgres')

    def dump(self, *options):
        """The sorted lines of pg_dump, which is independent of the importer's checksums."""
        with self.opened():
            lines = run('pg_dump', '-h', '/tmp', '-p', str(self.port), *options, 'shop').splitlines()
        return sorted(line for line in lines if line and not line.startswith(('--', '\\restrict', '\\unrestrict')) and 'attver' not in line)

    def rows(self, database='shop'):
        """The rows of each table and materialized view. Unlike a dump, they include generated columns."""
        with self.opened(), self.connect(database) as connection, connection.cursor() as cursor:
            cursor.execute("""SET extra_float_digits = 3; SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('r', 'p', 'm')
                AND NOT relispartition AND oid >= 16384 AND relnamespace::regnamespace::text !~ '^(hapostgres_import|pg_temp)'""")
            tables = {}
            for name, in cursor.fetchall():
                cursor.execute(f'SELECT (t.*)::text FROM {name} t')
                tables[name] = sorted(cursor)
            return tables

    def check_indexes(self):
        """Checks each B-tree against its table, under the database's settings. The extension is rolled back."""
        with self.opened():
            run('psql', '-h', '/tmp', '-p', str(self.port), 'shop', '-c', """
                BEGIN READ WRITE; SET session_replication_role = replica; CREATE EXTENSION amcheck;
                SELECT bt_index_check(c.oid, heapallindexed => true) FROM pg_class c JOIN pg_am a ON a.oid = relam
                WHERE amname = 'btree' AND relkind = 'i' AND c.oid >= 16384 AND relpersistence <> 't'""")

    def reset(self, *statements):
        (self.data / 'postgresql.auto.conf').write_text('')
        self.control('restart', '-m', 'fast')
        self.sql('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots', database='postgres')
        roles = self.sql("SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= 16384", database='postgres')
        self.sql('DROP DATABASE IF EXISTS shop', *roles, *statements, database='postgres')


SOURCE, CLUSTER = Server('127.0.0.3', 5433, os.environ.get('SOURCE_BIN', '')), Server('127.0.0.2', 5432)


def create():
    os.umask(0o077)
    run('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=test', '-addext',
        'subjectAltName=IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3', '-keyout', SECRETS / 'server.crt.key', '-out', SECRETS / 'server.crt')
    for link, target in ('ca.crt', 'server.crt'), ('internal-client.crt', 'server.crt'), ('internal-client.key', 'server.crt.key'):
        (SECRETS / link).symlink_to(target)
    (SECRETS / 'superuser_password').write_text(PASSWORD)
    SOURCE.create()
    CLUSTER.create()


class Writer(threading.Thread):
    """Writes to each server that accepts it, so a gap in a fence loses a row."""

    def __init__(self):
        super().__init__(daemon=True)
        self.acknowledged, self.stopping = set(), threading.Event()
        self.start()

    def run(self):
        token = 0
        while not self.stopping.wait(0.05):
            for server in SOURCE, CLUSTER:
                with contextlib.suppress(psycopg2.Error), server.connect(user='shop') as connection:
                    for token in range(token + 1, token + 20):
                        connection.cursor().execute(f'INSERT INTO orders (token) VALUES ({token})')
                        self.acknowledged.add(token)
                        time.sleep(0.01)

    def lost(self, server):
        before = len(self.acknowledged)
        until(lambda: len(self.acknowledged) > before)
        self.stopping.set()
        self.join()
        return self.acknowledged - set(server.sql('SELECT token FROM orders'))


class ImportCase(unittest.TestCase):
    maxDiff = 3000
    program = ('-c', CRASHING)
    schema = Path('/tests/import-source.sql').read_text()

    def setUp(self):
        CLUSTER.reset("CREATE ROLE shop LOGIN PASSWORD 'declared'", 'CREATE DATABASE shop OWNER shop')
        SOURCE.reset(
            "CREATE ROLE shop LOGIN PASSWORD 'original'", 'CREATE ROLE "Report readers"', 'CREATE DATABASE shop OWNER shop',
            """CREATE ROLE report LOGIN PASSWORD 'report' IN ROLE "Report readers" """,
            f'CREATE ROLE mover LOGIN REPLICATION PASSWORD $${PASSWORD}$$ IN ROLE shop',
            'ALTER ROLE report IN DATABASE shop SET search_path = "$user", "a, b", public',
            "ALTER DATABASE shop SET extra_float_digits = -3; ALTER DATABASE shop SET DateStyle = 'SQL, DMY'",
        )
        SOURCE.sql(self.schema)
        self.credentials = {'password': PASSWORD, 'sslrootcert': (SECRETS / 'ca.crt').read_text()}
        self.database = {
            'name': 'shop', 'source_name': 'shop', 'owner': 'shop', 'encoding': 'UTF8', 'locale': 'C.UTF-8', 'connection_limit': -1,
            'options': 'TEMPLATE template0',
        }
        self.settings = {
            'id': self.id(), 'host': SOURCE.address, 'port': SOURCE.port, 'user': 'postgres', 'databases': [self.database],
            'version': int((CLUSTER.data / 'PG_VERSION').read_text()), 'members': [CLUSTER.address], 'member_port': CLUSTER.port,
            'superuser': 'postgres', 'reserved_roles': ['postgres'], 'declared_roles': ['shop'], 'logical_wal': True,
        }
        self.service = None
        self.addCleanup(self.kill)

    def configure(self, server, **parameters):
        server.sql(*(f"ALTER SYSTEM SET {name} = '{value}'" for name, value in parameters.items()))
        server.control('restart')

    def restored(self):
        """The rows that pg_dump and psql produce under the settings of the source's database."""
        settings = SOURCE.sql("SELECT format('SET %s = %L', name, setting) FROM pg_settings WHERE name IN ('TimeZone', 'DateStyle')")
        CLUSTER.sql('CREATE DATABASE restored', *(f'ALTER DATABASE restored {setting}' for setting in settings))
        dump = run('pg_dump', '-h', '/tmp', '-p', str(SOURCE.port), '--no-owner', '--no-publications', 'shop')
        run('psql', '-h', '/tmp', 'restored', input=dump)
        rows = CLUSTER.rows('restored')
        CLUSTER.sql('DROP DATABASE restored')
        return rows

    def environment(self, job, arguments=(), **changes):
        (SECRETS / 'import').write_text(json.dumps(self.credentials))
        settings = {'allow_unencrypted': False, 'parameters': {}, 'database_parameters': {}, **self.settings, **changes}
        request = {'version': 1, 'job': f'importer.jobs.{job}', 'cluster': {}, 'arguments': dict(arguments, settings=settings)}
        # Release aade93c3 reads the second variable.
        return {**os.environ, 'HAPG_REQUEST_0': json.dumps(request), 'HAPG_IMPORT': json.dumps(self.settings)}

    def examine(self, program=('-c', AGENT), grants=(), **changes):
        declared = {'changes': [{'database': 'shop', 'sql': grant} for grant in grants]}
        return json.loads(run('python3', *program, env=self.environment('examine', declared, **changes)))['result']

    def compare(self):
        return json.loads(run('python3', '-c', AGENT, env=self.environment('compare')))['result']

    def writer(self):
        writer = Writer()
        self.addCleanup(writer.stopping.set)
        return writer

    def kill(self):
        if self.service:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.service.pid, signal.SIGKILL)
            self.service.wait()
        self.service = None

    def send(self, request):
        """Starts the service if necessary."""
        if not self.service:
            command = ['python3', *self.program]
            self.service = subprocess.Popen(command, env=self.environment('serve'), start_new_session=True)
            until(lambda: self.service.poll() is not None or f':{8440:04X} 00000000:0000 0A' in Path('/proc/net/tcp').read_text())
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.load_verify_locations(SECRETS / 'ca.crt')
        tls.load_cert_chain(SECRETS / 'server.crt', SECRETS / 'server.crt.key')
        with urllib.request.urlopen(f'https://127.0.0.1:8440/{request}', b'', 400, context=tls) as response:
            return json.load(response)

    def request(self, *requests):
        for request in requests:
            status = self.send(request)
            self.assertNotIn('error', status, request)
            if status['phase'] == 'copying':
                status = until(lambda: (waited := self.send('wait'))['phase'] != 'copying' and waited)
            self.assertIsNone(status['failure'], request)
            # A stream that connects to the closed source ends the other sessions there.
            if status['phase'] == 'promoted' and status['streams']:
                until(lambda: self.send('status')['lagBytes'] is not None)
        return status

    def assert_same_data(self):
        self.assertEqual(*(server.dump('--data-only', '--exclude-schema=hapostgres_import') for server in (SOURCE, CLUSTER)))
        self.assert_same_rows()

    def assert_same_rows(self):
        self.assertEqual(SOURCE.rows(), CLUSTER.rows())
        SOURCE.check_indexes()
        CLUSTER.check_indexes()

    def assert_clean(self, server):
        self.assertEqual([], [line for line in server.dump('--schema-only') if 'hapostgres_import' in line or 'IDENTITY FULL' in line])
        self.assertEqual([], server.sql('SELECT slot_name FROM pg_replication_slots', database='postgres'))

    def assert_closed(self, server):
        self.assertRaisesRegex(psycopg2.Error, 'permission denied|too many|not currently accept', server.sql, 'SELECT', user='shop')
