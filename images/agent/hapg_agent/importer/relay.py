"""Carries the poolers' connections to the source, which authenticates them."""
import asyncio
import ipaddress
import socket
import struct
from typing import Any

from hapg_agent.common import tls
from hapg_agent.common.https import keep_alive
from hapg_agent.common.system import describe
from hapg_agent.importer.settings import Settings, log

SSL_REQUEST = struct.pack('!ii', 8, 80877103)
CANCEL_CODE = struct.pack('!i', 80877102)


def is_address(host: str) -> bool:
    try:
        return bool(ipaddress.ip_address(host))
    except ValueError:
        return False


def lists_address(certificate: dict[str, Any], address: str) -> bool:
    """Unlike OpenSSL, libpq also accepts an address as a DNS name or, if the certificate lists no address, as its common name."""
    alternatives = certificate.get('subjectAltName', ())
    names = [name for kind, name in alternatives if kind in ('DNS', 'IP Address')]
    if all(kind != 'IP Address' for kind, _ in alternatives):
        names += [name for part in certificate['subject'] for kind, name in part if kind == 'commonName'][:1]
    return address in names


class Endpoint:
    """Connects like libpq with sslmode=verify-full or, without a root certificate, with sslmode=prefer."""

    def __init__(self, host: str, port: int, root_certificate: str | None) -> None:
        self._host, self._port, self._verifies = host, port, bool(root_certificate)
        self._tls = tls.foreign_client(root_certificate)
        self._tls.check_hostname = self._verifies and not is_address(host)

    async def open(self) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        reader, writer = await asyncio.open_connection(self._host, self._port)
        try:
            writer.write(SSL_REQUEST)
            # Anything after this byte would be unencrypted.
            if (reply := await reader.read(2)) == b'S':
                await writer.start_tls(self._tls, server_hostname=self._host)
                if self._verifies and is_address(self._host) and not lists_address(writer.get_extra_info('peercert'), self._host):
                    raise ValueError(f'the certificate does not list {self._host}')
            elif self._verifies or reply != b'N':
                raise ValueError('the server does not accept TLS')
        except BaseException:
            writer.close()
            raise
        return reader, writer


def startup_packet(version: bytes, parameters: dict[bytes, bytes]) -> bytes:
    body = version + b''.join(b'%b\0%b\0' % pair for pair in parameters.items()) + b'\0'
    return struct.pack('!i', len(body) + 4) + body


async def read_packet(reader: asyncio.StreamReader) -> bytes:
    head = await reader.readexactly(4)
    if not 8 <= (length := int.from_bytes(head, 'big')) <= 10000:
        raise ValueError('invalid startup packet')
    return head + await reader.readexactly(length - 4)


def for_source(startup: bytes, settings: Settings) -> bytes:
    """Admits only the imported databases, and replaces their names with those at the source."""
    fields = startup[8:-2].split(b'\0')
    parameters = dict(zip(fields[::2], fields[1::2]))
    parameters[b'database'] = {d.name.encode(): d.source_name.encode() for d in settings.databases}[parameters[b'database']]
    return startup_packet(startup[4:8], parameters)


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while data := await reader.read(1 << 16):
            writer.write(data)
            await writer.drain()
    finally:
        writer.close()


async def serve(settings: Settings, listener: socket.socket, root_certificate: str | None) -> None:
    inner, endpoint = tls.server(), Endpoint(settings.host, settings.port, root_certificate)
    # The event loop keeps only weak references to its tasks.
    tasks = set()

    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        if encrypted := (packet := await read_packet(reader)) == SSL_REQUEST:
            writer.write(b'S')
            await writer.start_tls(inner)
            packet = await read_packet(reader)
        if packet[4:8] != CANCEL_CODE:
            if not encrypted:
                raise ValueError('the client does not use TLS')
            packet = for_source(packet, settings)
        try:
            source = await endpoint.open()
        except (OSError, ValueError) as error:
            fields = f'SFATAL\0C08006\0Mthe relay cannot connect to the source: {describe(error)}\0\0'.encode()
            writer.write(struct.pack('!ci', b'E', len(fields) + 4) + fields)
            raise
        source[1].write(packet)
        return source

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        tasks.add(task := asyncio.current_task())
        try:
            source = await asyncio.wait_for(connect(reader, writer), 15)
            for side in writer, source[1]:
                keep_alive(side.get_extra_info('socket'))
            await asyncio.gather(forward(reader, source[1]), forward(source[0], writer), return_exceptions=True)
        except (OSError, EOFError, ValueError, KeyError) as error:
            log(f'a connection was not relayed to the source: {error!r}')
        finally:
            tasks.remove(task)
            writer.close()

    await (await asyncio.start_server(handle, sock=listener)).serve_forever()


def run(settings: Settings, listener: socket.socket, root_certificate: str | None) -> None:
    asyncio.run(serve(settings, listener, root_certificate))
