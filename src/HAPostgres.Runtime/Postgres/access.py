"""Prints, as JSON, whether each member accepts the superuser, and what prevents logins or writes on the primary. Changes nothing."""

import base64
import hashlib
import hmac
import json
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any

import psycopg2  # type: ignore

SERVER = """
SELECT json_build_object(
  'primary', NOT pg_is_in_recovery(),
  'position', coalesce(greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0', 0),
  'readOnly', EXISTS (SELECT FROM pg_file_settings WHERE name = 'default_transaction_read_only' AND applied AND setting ~* '^(on|t|y|1)'),
  'commitsWait', NOT pg_is_in_recovery() AND current_setting('synchronous_standby_names') <> ''
    AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')),
  'unapplied', ARRAY(SELECT name FROM pg_file_settings WHERE sourcefile ~ 'postgresql[.]auto[.]conf$' AND error IS NOT NULL AND name <> ''))
"""

BARRIERS = """
SELECT json_build_object('kind', kind, 'role', role, 'database', database)
FROM (
  SELECT CASE WHEN rolname IS NULL THEN 'Missing' WHEN NOT rolcanlogin THEN 'Disabled' WHEN rolvaliduntil < now() THEN 'Expired'
    WHEN rolconnlimit = 0 AND NOT rolsuper THEN 'Limit' END, name, NULL
  FROM unnest(%(roles)s::text[]) name LEFT JOIN pg_roles ON rolname = name
  UNION ALL
  SELECT CASE WHEN datname IS NULL THEN 'Missing' WHEN NOT datallowconn THEN 'Disabled' WHEN datconnlimit = 0 THEN 'Limit' END, NULL, name
  FROM unnest(%(databases)s::text[]) name LEFT JOIN pg_database ON datname = name
  UNION ALL
  SELECT 'ReadOnly', rolname, datname
  FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) line
  WHERE line ~* '^default_transaction_read_only=(on|t|y|1)'
    AND (setrole = 0 OR rolname = ANY (%(roles)s::text[])) AND (setdatabase = 0 OR datname = ANY (%(databases)s::text[]))
) barrier (kind, role, database)
WHERE kind IS NOT NULL
"""


def matches(role: str, secret: str, stored: str) -> bool:
    """Compares a password or verifier with rolpassword. A login would fill the log and depend on pg_hba.conf."""
    if secret == stored:
        return True
    if not stored.startswith('SCRAM-SHA-256$'):
        return stored == 'md5' + hashlib.md5((secret + role).encode()).hexdigest()
    iterations, salt, _, server_key = stored.replace('$', ':').split(':')[1:]
    # A role chooses its own verifier, and could make this computation take hours.
    salted = hashlib.pbkdf2_hmac('sha256', secret.encode(), base64.b64decode(salt), min(int(iterations), 1_000_000))
    return hmac.digest(salted, b'Server Key', 'sha256') == base64.b64decode(server_key)


def examine_primary(cursor: Any) -> dict[str, Any]:
    files = dict(word.split('=') for word in os.environ['HAPG_ROLES'].split())
    names = {'roles': list(files), 'databases': os.environ['HAPG_DATABASES'].split()}
    cursor.execute(BARRIERS, names)
    barriers = [row[0] for row in cursor]
    cursor.execute("SELECT rolname, coalesce(rolpassword, '') FROM pg_authid WHERE rolname = ANY (%(roles)s::text[])", names)
    wrong = [role for role, stored in cursor if not matches(role, Path('/run/secrets', files[role]).read_text().rstrip('\n'), stored)]
    return {'barriers': barriers, 'wrongPasswords': wrong}


def examine(host: str) -> dict[str, Any]:
    name, superuser = host.split('.')[0], os.environ['HAPG_SUPERUSER']
    options = os.environ['PGOPTIONS'] + ' -c statement_timeout=5s'
    try:
        connection = psycopg2.connect(
            host=host, port=os.environ['HAPG_PORT'], user=superuser, dbname='postgres', sslmode='verify-full', options=options
        )
        with closing(connection), connection.cursor() as cursor:
            cursor.execute(SERVER)
            server = cursor.fetchone()[0]
            return {'name': name, **server, **(examine_primary(cursor) if server['primary'] else {})}
    except psycopg2.Error as error:
        message = str(error).partition('\n')[0]
        return {'name': name, 'error': message, 'wrongPasswords': [superuser] if 'password authentication failed' in message else []}


with ThreadPoolExecutor() as pool:
    print(json.dumps(list(pool.map(examine, os.environ['HAPG_HOSTS'].split(',')))))
