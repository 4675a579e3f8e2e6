"""Sessions on the source and on the cluster. Both print and parse values in the same way."""
import contextlib
import json
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import psycopg2  # type: ignore[import]
import psycopg2.extras  # type: ignore[import]

from hapg_agent.cluster import login
from hapg_agent.common.session import Session
from hapg_agent.common.sql import SEARCH_PATH, options
from hapg_agent.common.system import SECRETS
from hapg_agent.copying.sessions import OPTIONS, TIMEOUTS, as_option
from hapg_agent.importer.settings import NAME, Database, Settings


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
                self._version = session.major_version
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
        chosen = options(self.version, *OPTIONS)
        # Triggers of the imported schema must not react to the import.
        chosen += '' if self.is_source else ' -c session_replication_role=replica'
        if database is None:
            return {**self.parameters, 'options': chosen, 'client_encoding': 'UTF8'}
        # Money can be parsed only in the locale that printed it.
        chosen += as_option('lc_monetary', self.defaults(database).get('lc_monetary', 'C'))
        # Text is never converted. LATIN1 accepts every byte of a database without an encoding.
        encoding = 'LATIN1' if database.encoding == 'SQL_ASCII' else database.encoding
        return {**self.parameters, 'options': chosen, 'client_encoding': encoding, 'dbname': self.name_of(database), 'host': self._primary}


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
    endpoint = login(','.join(settings.members), settings.member_port, settings.superuser, 'superuser_password')
    return Server(False, 'postgres', **endpoint.parameters, target_session_attrs='primary')
