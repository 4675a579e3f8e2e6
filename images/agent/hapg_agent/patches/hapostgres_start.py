"""Starts Patroni and the postmaster sooner. See 18-start.patch."""
import importlib
import os
import socket
import subprocess


def await_election() -> None:
    """Loads the rest of Patroni, and returns when the entrypoint permits the start."""
    if descriptor := os.environ.pop('HAPG_PERMISSION_DESCRIPTOR', ''):
        for module in 'api', 'dcs.etcd3', 'ha':
            importlib.import_module(f'patroni.{module}')
        with open(int(descriptor), 'rb', buffering=0) as permission:
            permission.read(1)


def detach(command: list[str], environment: dict[str, str]) -> int:
    """Returns the ID of a process that is not Patroni's child, so that Patroni need not reap it.

    The shell sends the ID through its standard input, because the process must inherit the other two streams.
    """
    ours, theirs = socket.socketpair()
    with ours, theirs:
        shell = ['/bin/sh', '-c', '"$@" & echo $! >&0', 'sh', *command]
        subprocess.run(shell, stdin=theirs.fileno(), env=environment, start_new_session=True, check=True)
        return int(ours.recv(32))
