"""A client for PgBouncer's Unix socket, shared by follow-leader and share-connections."""
import socket
import struct
from typing import Self

CONSOLE = '/run/pgbouncer/.s.PGSQL.6432'


class Refusal(OSError):
    """What PgBouncer says of a command that it does not carry out."""


class Session:
    """With PgBouncer, by default with its admin console. On its socket, which is open to this container alone, nobody needs a password."""

    def __init__(self, user: str = 'pgbouncer', database: str = 'pgbouncer') -> None:
        self.connection = socket.socket(socket.AF_UNIX)
        self.connection.settimeout(5)
        self.connection.connect(CONSOLE)
        parameters = f'user\0{user}\0database\0{database}\0\0'.encode()
        self.connection.sendall(struct.pack('!ii', len(parameters) + 8, 196608) + parameters)
        self.stream = self.connection.makefile('rb')
        self.answer()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    def send(self, command: str) -> None:
        text = command.encode() + b'\0'
        self.connection.sendall(b'Q' + struct.pack('!i', len(text) + 4) + text)

    def run(self, command: str) -> list[dict[str, str]]:
        self.send(command)
        return self.answer()

    def answer(self) -> list[dict[str, str]]:
        """The rows up to ReadyForQuery."""
        names: list[str] = []
        rows: list[dict[str, str]] = []
        error = ''
        while True:
            head = self.stream.read(5)
            if len(head) < 5:
                raise ConnectionError(error or 'PgBouncer closed the console connection')
            kind, length = struct.unpack('!ci', head)
            body = self.stream.read(length - 4)
            if kind == b'Z':
                if error:
                    raise Refusal(error)
                return rows
            if kind == b'E':
                error = b' '.join(field[1:] for field in body.split(b'\0') if field[:1] == b'M').decode(errors='replace')
            elif kind == b'T':
                names = columns(body)
            elif kind == b'D':
                rows.append(dict(zip(names, values(body))))


def columns(body: bytes) -> list[str]:
    names, at = [], 2
    while at < len(body):
        end = body.index(b'\0', at)
        names.append(body[at:end].decode())
        at = end + 19
    return names


def values(body: bytes) -> list[str]:
    texts, at = [], 2
    while at < len(body):
        length, = struct.unpack_from('!i', body, at)
        at += 4
        texts.append(body[at:at + max(length, 0)].decode(errors='replace'))
        at += max(length, 0)
    return texts
