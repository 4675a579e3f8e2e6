"""Sessions on the source and on the cluster. Both print and parse values in the same way."""
import contextlib
import json
import os
import re
import socket
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import psycopg2  # type: ignore[import]
import psycopg2.extras  # type: ignore[import]

from settings import NAME, SECRETS, Database, Settings

Error = psycopg2.Error

SEARCH_PATH = 'search_path=pg_catalog,pg_temp'
OPTIONS = {
    12: [
        SEARCH_PATH, 'role=none', 'row_security=off', 'local_preload_libraries=', 'jit=off',
        'default_transaction_read_only=off', r'default_transaction_isolation=read\ committed', 'client_min_messages=error',
        'statement_timeout=0', 'lock_timeout=5s', 'idle_in_transaction_session_timeout=0', 'standard_conforming_strings=on',
        'DateStyle=ISO,MDY', 'IntervalStyle=postgres', 'TimeZone=GMT', 'extra_float_digits=3', 'bytea_output=hex',
        'xmloption=content', 'array_nulls=on', 'quote_all_identifiers=off',
        'tcp_keepalives_idle=5', 'tcp_keepalives_interval=3', 'tcp_keepalives_count=5', 'tcp_user_timeout=0',
        # If a keepalive arrives in the middle of a transaction, psycopg2 can confirm earlier transactions that are not applied yet.
        'wal_sender_timeout=0',
    ],
    14: ['idle_session_timeout=0'],
    17: ['transaction_timeout=0'],
}
TIMEOUTS = {'connect_timeout': '10', 'keepalives_idle': '5', 'keepalives_interval': '3', 'keepalives_count': '5'}


def quote(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def as_option(name: str, value: str) -> str:
    return f' -c {name}=' + re.sub(r'([\s\\])', r'\\\1', value)


def is_transient(error: BaseException) -> bool:
    """Whether a restart, a failover or a concurrent session explains the error."""
    code = getattr(error, 'pgcode', None)
    return isinstance(error, Error) and (code is None or code[:2] in ('08', '40', '53', '57') or code in ('25006', '55006', '55P03'))


class Session:
    def __init__(self, **parameters: Any) -> None:
        self.connection = psycopg2.connect(**parameters, tcp_user_timeout=60000)
        if 'connection_factory' not in parameters:
            self.connection.autocommit = True
        self.codec: str = psycopg2.extensions.encodings[self.connection.encoding]

    def __enter__(self) -> 'Session':
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    def run(self, statement: str | bytes, *arguments: object) -> list[Any]:
        with self.connection.cursor() as cursor:
            cursor.execute(statement, arguments or None)
            return cursor.fetchall() if cursor.description else []

    def column(self, statement: str, *arguments: object) -> list[Any]:
        return [row[0] for row in self.run(statement, *arguments)]

    def value(self, statement: str, *arguments: object) -> Any:
        return self.column(statement, *arguments)[0]

    def literal(self, value: object) -> str:
        """For a statement with quoted names, in which a percent sign would be taken for a placeholder."""
        return self.connection.cursor().mogrify('%s', [value]).decode(self.codec)

    def begin_snapshot(self, exported: str | None = None) -> None:
        self.run('BEGIN ISOLATION LEVEL REPEATABLE READ')
        self.run(f'SET TRANSACTION SNAPSHOT {self.literal(exported)}' if exported else 'SELECT 1')

    @contextlib.contextmanager
    def savepoint(self) -> Iterator[None]:
        """Reverts the block, which also releases its locks. One transaction cannot lock all tables and indexes of a large schema."""
        nested = self.connection.get_transaction_status()
        self.run('SAVEPOINT block' if nested else 'BEGIN')
        yield
        self.run('ROLLBACK TO block; RELEASE block' if nested else 'ROLLBACK')

    def adopt(self, values: dict[str, str]) -> dict[str, str]:
        """Sets parameters, and returns their previous values."""
        return {name: previous for name, previous, _ in self.run(
            'SELECT key, current_setting(key), set_config(key, value, false) FROM json_each_text(%s)', json.dumps(values)
        )}

    def duplicate_socket(self) -> socket.socket:
        """Another thread can shut this socket down to interrupt a statement, even if the server does not respond."""
        return socket.socket(fileno=os.dup(self.connection.fileno()))

    @property
    def is_superuser(self) -> bool:
        return self.value('SHOW is_superuser') == 'on'


class Server:
    """The source, or the cluster's leader."""

    def __init__(self, is_source: bool, maintenance: str, **parameters: str) -> None:
        self.is_source = is_source
        self.parameters = {'application_name': NAME, 'dbname': maintenance, 'sslmode': 'verify-full', **TIMEOUTS, **parameters}
        self._version = 0
        # Of several hosts, libpq may try a replica first, and gives up if the replica does not have a new database yet.
        self._primary = parameters['host']
        # Opens a fenced database while the import connects to it.
        self.gate: Callable[[Database], contextlib.AbstractContextManager[Any]] = contextlib.nullcontext
        # The source database's own parameters. A session that writes rows must adopt them. See parameters.py.
        self.defaults: Callable[[Database], dict[str, str]] = lambda _: {}

    def __str__(self) -> str:
        return 'the source' if self.is_source else 'the cluster'

    @property
    def version(self) -> int:
        if not self._version:
            with Session(**self.parameters) as session:
                self._version = session.connection.server_version // 10000
        return self._version

    def name_of(self, database: Database) -> str:
        return database.source_name if self.is_source else database.name

    def connect(self, database: Database | None = None, **overrides: Any) -> Session:
        """Without a database, connects to one that is not imported."""
        with self.gate(database) if database else contextlib.nullcontext():
            session = Session(**{**self._parameters(database), **overrides})
        if not database and not overrides:
            self._primary = session.connection.info.host
        return session

    def replicate(self, database: Database) -> Session:
        return self.connect(database, connection_factory=psycopg2.extras.LogicalReplicationConnection)

    def client(self, database: Database, options: str) -> tuple[str, dict[str, str]]:
        """The connection argument and the environment of a client program. Only the environment has the password."""
        parameters = self._parameters(database)
        if not self.is_source:
            # The database provides these two: a text search configuration may not exist yet, and extensions read the initial search_path.
            parameters['options'] = parameters['options'].replace(f'-c {SEARCH_PATH}', '') + ''.join(
                as_option(name, value) for name, value in self.defaults(database).items() if name != 'default_text_search_config'
            )
        environment = {**os.environ, 'PGPASSWORD': parameters.pop('password'), 'PGOPTIONS': f"{parameters.pop('options')} {options}"}
        return f'--dbname={psycopg2.extensions.make_dsn(**parameters)}', environment

    def _parameters(self, database: Database | None) -> dict[str, str]:
        options = ' '.join(f'-c {option}' for since, group in OPTIONS.items() if self.version >= since for option in group)
        # Triggers of the imported schema must not react to the import.
        options += '' if self.is_source else ' -c session_replication_role=replica'
        if database is None:
            return {**self.parameters, 'options': options, 'client_encoding': 'UTF8'}
        # Money can be parsed only in the locale that printed it.
        options += as_option('lc_monetary', self.defaults(database).get('lc_monetary', 'C'))
        # Text is never converted. LATIN1 accepts every byte of a database without an encoding.
        encoding = 'LATIN1' if database.encoding == 'SQL_ASCII' else database.encoding
        return {**self.parameters, 'options': options, 'client_encoding': encoding, 'dbname': self.name_of(database), 'host': self._primary}


def source_of(settings: Settings) -> Server:
    credentials = json.loads((SECRETS / 'import').read_text())
    parameters = {'password': credentials.pop('password'), 'sslrootcert': '/etc/ssl/certs/ca-certificates.crt'}
    for parameter, content in credentials.items():
        parameters[parameter] = f'/tmp/source.{parameter}'
        Path(parameters[parameter]).write_text(content)
    if settings.allow_unencrypted:
        del parameters['sslrootcert']
        parameters['sslmode'] = 'prefer'
    maintenance = 'template1' if any(database.source_name == 'postgres' for database in settings.databases) else 'postgres'
    return Server(True, maintenance, host=settings.host, port=str(settings.port), user=settings.user, **parameters)


def cluster_of(settings: Settings) -> Server:
    return Server(
        False, 'postgres', host=','.join(settings.members), port=str(settings.member_port), target_session_attrs='primary',
        user=settings.superuser, password=(SECRETS / 'superuser_password').read_text().rstrip('\n'), connect_timeout='5',
        sslrootcert=f'{SECRETS}/ca.crt', sslcert=f'{SECRETS}/internal-client.crt', sslkey=f'{SECRETS}/internal-client.key',
    )
