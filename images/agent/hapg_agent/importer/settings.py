"""What hapg tells the importer, and what all of its modules share."""
import dataclasses
import sys
from collections.abc import Iterable

from hapg_agent.common.system import Failure

# The name of the import's schema and publication, and the prefix of its slots and triggers.
NAME = 'hapostgres_import'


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
    allow_unencrypted: bool
    # Parameters of the manifest, by their lowercase names: those of the server, and those of each database.
    parameters: dict[str, str]
    database_parameters: dict[str, dict[str, str]]

    def declared(self, database: Database) -> dict[str, str]:
        return self.parameters | self.database_parameters.get(database.name, {})


def log(message: str) -> None:
    print(f'import: {message}', file=sys.stderr, flush=True)


def listed(names: Iterable[str]) -> str:
    ordered = sorted(names)
    return ', '.join(ordered[:10]) + (f' and {len(ordered) - 10} more' if len(ordered) > 10 else '')
