"""Starts the postmaster for Patroni. See 18-start.patch."""
import socket
import subprocess


def detach(command: list[str], environment: dict[str, str]) -> int:
    """Returns the ID of a process that is not Patroni's child, so that Patroni need not reap it.

    The shell sends the ID through its standard input, because the process must inherit the other two streams.
    """
    ours, theirs = socket.socketpair()
    with ours, theirs:
        shell = ['/bin/sh', '-c', '"$@" & echo $! >&0', 'sh', *command]
        subprocess.run(shell, stdin=theirs.fileno(), env=environment, start_new_session=True, check=True)
        return int(ours.recv(32))
