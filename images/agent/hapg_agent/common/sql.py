"""Connection parameters, the settings of every superuser session, and queries through psql, which every image has."""
import csv
import io
import json
from typing import Any, TypeVar

from hapg_agent.common.system import run

SEARCH_PATH = 'search_path=pg_catalog,pg_temp'
# The owner of a database chooses the defaults of every session in it, and could make a superuser run their code or fail. The options of
# a connection take precedence. They are listed by the first version that accepts them.
OVERRIDES = {
    12: [
        SEARCH_PATH, 'role=none', 'local_preload_libraries=', 'standard_conforming_strings=on', 'default_transaction_read_only=off',
        r'default_transaction_isolation=read\ committed', 'statement_timeout=0', 'lock_timeout=0', 'idle_in_transaction_session_timeout=0',
    ],
    14: ['idle_session_timeout=0'],
    17: ['transaction_timeout=0'],
}
# A database whose DROP DATABASE was interrupted has the limit -2.
DATABASES = 'SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY oid'

Self = TypeVar('Self', bound='Endpoint')
csv.field_size_limit(1 << 30)


def options(version: int, *more: str) -> str:
    overrides = [option for since, group in OVERRIDES.items() if version >= since for option in group]
    return ' '.join(f'-c {option}' for option in [*overrides, *more])


def quote(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


class Endpoint:
    def __init__(self, **parameters: str) -> None:
        self.parameters = {'dbname': 'postgres', **parameters}

    def replace(self: Self, **parameters: str) -> Self:
        return type(self)(**self.parameters | parameters)

    def with_options(self: Self, *settings: str) -> Self:
        return self.replace(options=self.parameters['options'] + ''.join(f' -c {setting}' for setting in settings))

    @property
    def environment(self) -> dict[str, str]:
        """The parameters for a client program, which keeps the password out of its command line."""
        irregular = {'dbname': 'PGDATABASE', 'target_session_attrs': 'PGTARGETSESSIONATTRS'}
        return {irregular.get(name, f'PG{name.upper()}'): value for name, value in self.parameters.items()}

    def psql(self, script: str, *flags: str, timeout: float | None = None, hidden: dict[str, str] | None = None, **variables: Any) -> str:
        r"""A list variable becomes an array literal. The script reads hidden values with \getenv, so that they are in no process list."""
        values = {name: f'{{{json.dumps(value)[1:-1]}}}' if isinstance(value, list) else value for name, value in variables.items()}
        return run(
            'psql', '-Xqw', '--set=ON_ERROR_STOP=1', *(f'--set={name}={value}' for name, value in values.items()), *flags,
            input=script, environment=self.environment | (hidden or {}), timeout=timeout,
        )

    def rows(self, script: str, *flags: str, **arguments: Any) -> list[list[str]]:
        """NULL is returned as an empty string."""
        return [row or [''] for row in csv.reader(io.StringIO(self.psql(script, '--csv', '-t', *flags, **arguments), newline=''))]

    def column(self, script: str, **arguments: Any) -> list[str]:
        return [row[0] for row in self.rows(script, **arguments)]

    def value(self, script: str, **arguments: Any) -> str:
        return self.column(script, **arguments)[0]

    def records(self, query: str, **arguments: Any) -> list[dict[str, Any]]:
        """Returns the rows with their column names and JSON types."""
        return [json.loads(row) for row in self.column(f'SELECT to_json(record) FROM ({query}) record', **arguments)]
