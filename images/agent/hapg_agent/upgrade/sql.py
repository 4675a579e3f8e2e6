"""Superuser sessions."""
from collections.abc import Iterator

from hapg_agent.cluster import login
from hapg_agent.common.session import Session
from hapg_agent.common.sql import DATABASES, Endpoint, options
from hapg_agent.upgrade.settings import Settings


class Connector(Endpoint):
    def connect(self, database: str = 'postgres') -> Session:
        return Session(**self.parameters | {'dbname': database}, client_encoding='UTF8', application_name='hapostgres upgrade')

    def databases(self) -> list[str]:
        with self.connect() as session:
            return session.column(DATABASES)

    def sessions(self) -> Iterator[tuple[str, Session]]:
        for database in self.databases():
            with self.connect(database) as session:
                yield database, session


def connector(endpoint: Endpoint, version: int) -> Connector:
    return Connector(**endpoint.parameters).replace(options=options(version, *['event_triggers=off'] * (version >= 17)))


def remote(settings: Settings, version: int, *members: str, role: str = 'any') -> Connector:
    hosts = ','.join(f'{member}.{settings.domain}' for member in members)
    return connector(login(hosts, settings.port, settings.superuser, 'superuser_password').replace(target_session_attrs=role), version)


def old_leader(settings: Settings) -> Connector:
    return remote(settings, settings.old_version, settings.leader, role='primary')


def new_leader(settings: Settings) -> Connector:
    return remote(settings, settings.new_version, settings.leader, *settings.replicas, role='primary')
