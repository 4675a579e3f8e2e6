"""Runs the jobs of a database restore in the order of DatabaseRestoreWorkflow, against the server of BackupContainer."""
import json
import os
import subprocess
import time
import unittest
import uuid
from pathlib import Path

from import_servers import run

# The test's own sessions must not be affected by a tenant's settings.
OPTIONS = '-c role=none -c statement_timeout=0 -c client_min_messages=error -c default_transaction_read_only=off'


class Refused(Exception):
    """The text is the job's error code and message."""


def sql(script, database='shop', user='postgres'):
    environment = os.environ | {'PGDATABASE': database, 'PGUSER': user, 'PGOPTIONS': OPTIONS}
    return run('psql', '-XAtq', '--set=ON_ERROR_STOP=1', input=script, env=environment, errors='replace').strip()


def admin(script):
    return sql(script, 'postgres')


def dump(database):
    # The partition of a row of "hashed" depends on the OID of an enum value.
    text = run('pg_dump', '--create', '--exclude-table-data=hashed_*', database, errors='backslashreplace')
    lines = text.replace(database, 'shop').splitlines()
    # The WAL has a sequence's value up to 32 calls ahead.
    return sorted(line for line in lines if not line.startswith(('--', '\\restrict', '\\unrestrict', 'SELECT pg_catalog.setval')))


def command(name, /, **arguments):
    return ['bash', '/etc/hapostgres/agent', f'database.{name}', json.dumps(arguments)]


def job(function, /, **arguments):
    process = subprocess.run(command(function, **arguments), capture_output=True, text=True)
    assert process.stdout, process.stderr
    response = json.loads(process.stdout)
    if error := response.get('error'):
        raise Refused(f"{error['code']}: {error['message']}")
    return response['result']


def back_up():
    run('bash', '-c', 'repo --type=full --no-expire-auto backup')
    # pgBackRest records whole seconds.
    time.sleep(1.1)


def now():
    return admin("SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US') || '+00'")


def select(database='shop', kind='', target='', backup=''):
    return job('selection.select', database=database, kind=kind, target=target, backup=backup, corrupt=[])


def recover(database='shop', kind='', target='', backup='', reserve=0, id=None):
    selected = select(database, kind, target, backup)
    path, contents = selected['selection']['path'], selected['contents']
    route = {key: path[key] for key in ('backup', 'timeline', 'newest', 'last_timeline')}
    route |= {'repository': path['number'], 'kind': kind, 'target': target}
    files = {key: contents[key] for key in ('included', 'omitted')}
    return job('recovery.recover', id=id or str(uuid.uuid4()), database=database, route=route, reserve=reserve, **files)


def load(reserve=0, revocations=()):
    copy = job('loading.load', reserve=reserve, database='shop', revocations=revocations)
    assert not copy['unwatched'], copy['unwatched']
    return copy


def differences(copy):
    return [f"{'warning' if d['is_warning'] else 'error'}: {d['subject']} {d['text']}: {d['error']}" for d in copy['differences']]


def publish(copy, name='restored', replaced=None):
    return job('publication.publish', copy=copy['oid'], name=name, replaced=replaced, previous_name='previous')


def restore(*arguments, **options):
    """Creates the database "restored", and returns the differences."""
    admin('DROP DATABASE IF EXISTS restored')
    warnings = recover(*arguments, **options)['warnings']
    publish(copy := load())
    return warnings + differences(copy)


def server_log():
    return Path('/tmp/postgres.log').read_text(errors='replace')


def leftovers():
    return admin("SELECT datname FROM pg_database UNION ALL SELECT rolname FROM pg_roles").count('hapostgres_restore')


class RestoreCase(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        admin(r"""
            SELECT format('DROP DATABASE %I (FORCE)', datname) FROM pg_database WHERE oid >= 16384 \gexec
            SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid >= 16384 \gexec
            CREATE ROLE shop LOGIN; CREATE ROLE clerk LOGIN; CREATE ROLE "Report readers"; CREATE DATABASE shop OWNER shop""")

    def assert_differences(self, actual, *patterns):
        self.assertEqual(len(actual), len(patterns), '\n'.join(['', *actual]))
        for pattern in patterns:
            self.assertRegex('\n'.join(actual), pattern)

    def assert_equal_results(self, script, user='postgres'):
        self.assertEqual(sql(script, 'restored', user), sql(script, 'shop', user))
