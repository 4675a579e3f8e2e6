"""Tests whether applications can log in at the source through the relay."""
import asyncio
import struct

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import SECRETS, describe
from hapg_agent.importer import relay, roles
from hapg_agent.importer.settings import NAME, Database, Settings
from hapg_agent.importer.sql import Server

# AuthenticationOk and AuthenticationSASL. A pooler has only the SCRAM keys of a client, and not its password.
USABLE = (0, 10)
WRONG_METHOD = 'pg_hba.conf at the source must use the method scram-sha-256'


def applications(source: Server, settings: Settings, database: Database) -> list[roles.Role]:
    with source.connect() as session:
        allowed = session.column("SELECT rolname FROM pg_roles WHERE has_database_privilege(oid, %s, 'CONNECT')", database.source_name)
        return [role for role in roles.read(session, settings) if role.can_login and role.verifier and role.name in allowed]


def rejection(endpoint: relay.Endpoint, database: str, role: str) -> str | None:
    """Continues a login until the source asks for the password."""
    async def start() -> str | None:
        reader, writer = await endpoint.open()
        try:
            writer.write(relay.startup_packet(struct.pack('!hh', 3, 0), {b'user': role.encode(), b'database': database.encode()}))
            kind, length = struct.unpack('!ci', await reader.readexactly(5))
            body = await reader.readexactly(length - 4)
        finally:
            writer.transport.abort()
        if kind == b'E':
            return body.partition(b'\0M')[2].partition(b'\0')[0].decode(errors='replace')
        return None if int.from_bytes(body[:4], 'big') in USABLE else WRONG_METHOD

    try:
        return asyncio.run(asyncio.wait_for(start(), 20))
    except (OSError, EOFError, ValueError) as error:
        return describe(error)


def predict(source: Server, settings: Settings, database: Database) -> list[str]:
    """Connects as the relay would. Returns the rejected roles with the reasons."""
    endpoint = relay.Endpoint(settings.host, settings.port, source.parameters.get('sslrootcert'))
    return [
        f'{role.name} in {database.name} ({reason})'
        for role in applications(source, settings, database) if (reason := rejection(endpoint, database.source_name, role.name))
    ]


def problem(source: Server, settings: Settings, address: str) -> str | None:
    """The source must admit each database's owner or, if that cannot log in, another role. Known passwords are used for a full login."""
    endpoint = relay.Endpoint(address, settings.member_port, None)
    try:
        for database in settings.databases:
            found = applications(source, settings, database)
            found = [role for role in found if role.name == database.owner] or [role for role in found if role.name != settings.user]
            names = [role.name for role in found] or [settings.user]
            reasons = (rejection(endpoint, database.name, name) for name in names)
            if (reason := next(reasons)) and all(reasons):
                return f'{names[0]} cannot log in to {database.name}: {reason}'
            known = {role.name: roles.secret_of(role) for role in found if roles.matches_secret(role)}
            for user, password in {**known, settings.user: source.parameters['password']}.items():
                # The import's own role may need a client certificate, which the relay does not present.
                if not password.startswith('SCRAM-') and not rejection(endpoint, database.name, user):
                    with Session(
                        host=address, port=settings.member_port, dbname=database.name, user=user, password=password, connect_timeout=20,
                        sslmode='verify-ca', sslrootcert=SECRETS / 'ca.crt', channel_binding='disable', application_name=NAME,
                    ) as session:
                        session.run('SELECT 1')
                    break
    except Error as error:
        return describe(error)
    return None
