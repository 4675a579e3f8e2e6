"""Superuser sessions."""
import contextlib
from collections.abc import Iterator
from typing import Any

import psycopg2  # type: ignore[import]

from settings import SECRETS, Settings

Error = psycopg2.Error

# The owner of a database chooses the defaults of every session in it. The options of a connection take precedence.
OVERRIDES = [
    'search_path=pg_catalog,pg_temp', 'role=none', 'local_preload_libraries=', 'default_transaction_read_only=off',
    r'default_transaction_isolation=read\ committed', 'standard_conforming_strings=on', 'statement_timeout=0', 'lock_timeout=0',
    'idle_session_timeout=0', 'idle_in_transaction_session_timeout=0',
]


def options(version: int) -> str:
    return ' '.join(f'-c {option}' for option in OVERRIDES + (['transaction_timeout=0', 'event_triggers=off'] if version >= 17 else []))


class Session:
    def __init__(self, **parameters: str) -> None:
        self._connection = psycopg2.connect(client_encoding='UTF8', application_name='hapostgres upgrade', **parameters)
        self._connection.autocommit = True

    def rows(self, statement: str, *arguments: object) -> list[Any]:
        with self._connection.cursor() as cursor:
            cursor.execute(statement, arguments or None)
            return cursor.fetchall() if cursor.description else []

    def column(self, statement: str, *arguments: object) -> list[Any]:
        return [row[0] for row in self.rows(statement, *arguments)]

    def value(self, statement: str, *arguments: object) -> Any:
        return self.column(statement, *arguments)[0]

    def close(self) -> None:
        self._connection.close()


class Endpoint:
    def __init__(self, **parameters: str) -> None:
        self._parameters = parameters

    @property
    def environment(self) -> dict[str, str]:
        """The connection parameters for a client program, which keeps the password out of its command line."""
        return {f'PG{name.upper()}'.replace('_SESSION_', 'SESSION'): value for name, value in self._parameters.items()}

    def connect(self, database: str = 'postgres') -> contextlib.closing[Session]:
        return contextlib.closing(Session(dbname=database, **self._parameters))

    def databases(self) -> list[str]:
        with self.connect() as session:
            return session.column('SELECT datname FROM pg_database WHERE datallowconn ORDER BY oid')

    def sessions(self) -> Iterator[tuple[str, Session]]:
        for database in self.databases():
            with self.connect(database) as session:
                yield database, session


def remote(settings: Settings, version: int, *members: str, role: str = 'any') -> Endpoint:
    return Endpoint(
        host=','.join(f'{member}.{settings.domain}' for member in members), port=str(settings.port), target_session_attrs=role,
        user=settings.superuser, password=(SECRETS / 'superuser_password').read_text().rstrip('\n'), connect_timeout='5',
        sslmode='verify-full', sslrootcert=f'{SECRETS}/ca.crt', sslcert=f'{SECRETS}/internal-client.crt',
        sslkey=f'{SECRETS}/internal-client.key', options=options(version),
    )


def old_leader(settings: Settings) -> Endpoint:
    return remote(settings, settings.old_version, settings.leader, role='primary')


def new_leader(settings: Settings) -> Endpoint:
    return remote(settings, settings.new_version, settings.leader, *settings.replicas, role='primary')
