"""Marks the servers of a HAProxy down while its sessions are connecting. See MarkedDownTests.

Arguments: the frontend ports. Prints the sessions that HAProxy does not close.
"""

import re
import socket
import sys
import time
from collections.abc import Callable


def connect(port: int) -> socket.socket:
    return socket.create_connection(('127.0.0.1', port))


def command(text: str) -> str:
    with connect(9999) as admin:
        admin.sendall(f'{text}\n'.encode())
        return admin.makefile().read()


def sessions() -> list[str]:
    return re.findall(r'.* fe=port.*', command('show sess'))


def wait_until(condition: Callable[[], bool], failure: str) -> None:
    deadline = time.monotonic() + 60
    while not condition():
        if time.monotonic() > deadline:
            sys.exit('\n'.join([failure, *sessions()]))
        time.sleep(0.1)


# The first server drops connection attempts because its backlog is full. The second never answers the TLS handshake.
with socket.create_server(('127.0.0.1', 2001), backlog=0), connect(2001), socket.create_server(('127.0.0.1', 2002)):
    waiting = [connect(int(port)) for port in sys.argv[1:]]
    for client in waiting:
        client.sendall(b'x')
    wait_until(lambda: sum(' srv=a ' in s for s in sessions()) == len(waiting), 'not all sessions are connecting:')
    command('set server checks/a health down')
    wait_until(lambda: not sessions(), 'sessions were not closed:')
