"""Sessions that outlast one script, through psycopg2. Its import takes longer than a query through psql."""
import contextlib
import json
import os
import socket
from collections.abc import Iterator
from typing import Any

import psycopg2  # type: ignore[import]

from hapg_agent.common.sql import Endpoint

Error, OperationalError = psycopg2.Error, psycopg2.OperationalError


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
            for text_type in psycopg2.extensions.BYTES, psycopg2.extensions.BYTESARRAY:
                psycopg2.extensions.register_type(text_type, cursor)
            cursor.execute(statement.encode(self.codec, 'surrogateescape') if isinstance(statement, str) else statement, arguments or None)
            return self._decode(cursor.fetchall()) if cursor.description else []

    def run_all(self, statements: list[str]) -> None:
        """Commits in batches, because one transaction could not hold all locks."""
        for start in range(0, len(statements), 20):
            self.run(';'.join(statements[start:start + 20]))

    def copy(self, statement: str, file: object, size: int = 8192) -> None:
        self.connection.cursor().copy_expert(statement.encode(self.codec, 'surrogateescape'), file, size)

    def _decode(self, value: Any) -> Any:
        """Keeps invalid bytes. Shared catalogs mix the encodings of all databases, and Python lacks some characters that PostgreSQL has."""
        if isinstance(value, bytes):
            return value.decode(self.codec, 'surrogateescape')
        return type(value)(map(self._decode, value)) if isinstance(value, (list, tuple)) else value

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
    def major_version(self) -> int:
        return self.connection.server_version // 10000

    @property
    def is_superuser(self) -> bool:
        return self.value('SHOW is_superuser') == 'on'


class AbortableSession(Session):
    """A session that another thread can end while it waits for the server. Like psql, it takes all text for UTF-8."""

    def __init__(self, server: Endpoint) -> None:
        super().__init__(**server.parameters)
        self.codec, self._socket = 'utf-8', self.duplicate_socket()

    def abort(self) -> None:
        with self._socket, contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
