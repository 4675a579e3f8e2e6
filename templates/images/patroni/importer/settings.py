"""What hapg tells the importer, and what all of its modules share."""
import dataclasses
import json
import os
import ssl
import sys
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TypeVar

SECRETS = Path('/run/secrets')
# The name of the import's schema and publication, and the prefix of its slots and triggers.
NAME = 'hapostgres_import'

Item = TypeVar('Item')
Result = TypeVar('Result')


class Failure(Exception):
    """An error whose message is shown to the operator."""


class Gap(Failure):
    """Changes are missing from a stream. A new copy repairs that."""


@dataclasses.dataclass(frozen=True)
class Database:
    name: str
    source_name: str
    owner: str
    encoding: str
    locale: str
    connection_limit: int
    # The clauses of CREATE DATABASE after the owner.
    options: str


@dataclasses.dataclass(frozen=True)
class Settings:
    id: str
    host: str
    port: int
    user: str
    databases: list[Database]
    version: int
    # Empty if the cluster is not deployed yet.
    members: list[str]
    member_port: int
    superuser: str
    reserved_roles: list[str]
    declared_roles: list[str]
    logical_wal: bool
    allow_unencrypted: bool = False
    # Parameters of the manifest, by their lowercase names: those of the server, and those of each database.
    parameters: dict[str, str] = dataclasses.field(default_factory=dict)
    database_parameters: dict[str, dict[str, str]] = dataclasses.field(default_factory=dict)

    def declared(self, database: Database) -> dict[str, str]:
        return self.parameters | self.database_parameters.get(database.name, {})

    @staticmethod
    def read() -> 'Settings':
        """The importer of release aade93c3 rejects unknown fields in HAPG_IMPORT, so later fields have their own variable."""
        fields = json.loads(os.environ['HAPG_IMPORT']) | json.loads(os.environ.get('HAPG_IMPORT_OPTIONS', '{}'))
        fields['databases'] = [Database(**database) for database in fields['databases']]
        return Settings(**fields)


def log(message: str) -> None:
    print(f'import: {message}', file=sys.stderr, flush=True)


def describe(error: BaseException) -> str:
    """Omits the details of a server error, which may contain row data."""
    text = getattr(getattr(error, 'diag', None), 'message_primary', None) or str(error) or type(error).__name__
    return ' '.join(text.split())[:1500].rstrip('.')


def listed(names: Iterable[str]) -> str:
    ordered = sorted(names)
    return ', '.join(ordered[:10]) + (f' and {len(ordered) - 10} more' if len(ordered) > 10 else '')


def wait_until(condition: Callable[[], object], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.01)
    return True


def in_parallel(work: Callable[[Item], Result], items: Iterable[Item], workers: int = 8) -> list[Result]:
    with ThreadPoolExecutor(workers) as pool:
        return list(pool.map(work, items))


def server_tls() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(SECRETS / 'server.crt', SECRETS / 'server.crt.key')
    return context
