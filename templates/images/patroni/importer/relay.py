"""Carries the poolers' connections to the source, which authenticates them. TLS is verified on both sides of the relay."""
import asyncio
import socket
import ssl
import struct

from settings import Settings, log, server_tls

SSL_REQUEST = struct.pack('!ii', 8, 80877103)
CANCEL_CODE = struct.pack('!i', 80877102)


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
    body = startup[4:8] + b''.join(b'%b\0%b\0' % pair for pair in parameters.items()) + b'\0'
    return struct.pack('!i', len(body) + 4) + body


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while data := await reader.read(1 << 16):
            writer.write(data)
            await writer.drain()
    finally:
        writer.close()


async def serve(settings: Settings, address: str, root_certificate: str) -> None:
    inner, outer = server_tls(), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    outer.load_verify_locations(root_certificate)

    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        if encrypted := (packet := await read_packet(reader)) == SSL_REQUEST:
            writer.write(b'S')
            await writer.start_tls(inner)
            packet = await read_packet(reader)
        if packet[4:8] != CANCEL_CODE:
            if not encrypted:
                raise ValueError('the client does not use TLS')
            packet = for_source(packet, settings)
        source = await asyncio.open_connection(settings.host, settings.port)
        source[1].write(SSL_REQUEST)
        # Anything after this byte would be unencrypted.
        if await source[0].read(2) != b'S':
            raise ValueError('the source does not accept TLS')
        await source[1].start_tls(outer, server_hostname=settings.host)
        source[1].write(packet)
        return source

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            source = await asyncio.wait_for(connect(reader, writer), 15)
            for side in writer, source[1]:
                keep_alive(side.get_extra_info('socket'))
            await asyncio.gather(forward(reader, source[1]), forward(source[0], writer), return_exceptions=True)
        except (OSError, EOFError, ValueError, KeyError) as error:
            log(f'a connection was not relayed to the source: {error!r}')
        finally:
            writer.close()

    await (await asyncio.start_server(handle, address, settings.member_port)).serve_forever()


def keep_alive(connection: socket.socket) -> None:
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT:
        connection.setsockopt(socket.IPPROTO_TCP, option, 5)


def run(settings: Settings, address: str, root_certificate: str) -> None:
    asyncio.run(serve(settings, address, root_certificate))
