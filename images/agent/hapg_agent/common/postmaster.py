"""What can be learned about a running PostgreSQL server without a login."""
import os
import struct
from typing import NamedTuple, Optional

# A new process of the server responds to this message before anything else.
SSL_REQUEST = struct.pack('!ii', 8, 80877103)


class Server(NamedTuple):
    """What postmaster.pid says of a server that is ready."""
    pid: int
    started: str
    path: str

    @classmethod
    def ready(cls, data: str) -> Optional['Server']:
        try:
            with open(os.path.join(data, 'postmaster.pid'), encoding='utf-8') as file:
                lines = [line.strip() for line in file]
        except OSError:
            return None
        # pid, directory, start time, port, directory of the socket, address, shared memory, status
        if len(lines) < 8 or lines[7] != 'ready':
            return None
        return cls(int(lines[0]), lines[2], f'{lines[4]}/.s.PGSQL.{lines[3]}')
