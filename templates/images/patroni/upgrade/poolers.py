"""Holds the clients of the poolers while the old version stops."""
import contextlib
import os
import signal
import socket
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from settings import SECRETS, Settings
from system import Failure, log, tail, wait_until

# Seconds to wait for transactions to end, and for a pooler to resume.
DRAIN = 5
RESUME = 10

SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)


def send(settings: Settings, address: str, command: str) -> subprocess.Popen[str]:
    password = (SECRETS / 'pgbouncer_password').read_text().rstrip('\n')
    return subprocess.Popen(
        ['psql', '-Xq', f'--command={command}', f'{settings.pooler_console} hostaddr={address}'],
        env={**os.environ, 'PGPASSWORD': password, 'PGSSLROOTCERT': f'{SECRETS}/ca.crt', 'PGCONNECT_TIMEOUT': '3'},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )


def drain(settings: Settings, consoles: dict[str, subprocess.Popen[str]]) -> None:
    """PAUSE returns when a pooler has released its server connections. In session pooling, they end only with the server."""
    drained = wait_until(lambda: all(c.poll() is not None for c in consoles.values()), 1 if settings.pools_sessions else DRAIN)
    if not drained and not settings.pools_sessions:
        raise Failure(f'the poolers could not be paused within {DRAIN} s because of long-running transactions')
    for address, console in consoles.items():
        if console.poll() and 'already' not in (output := console.communicate()[0]):
            log(f'the pooler at {address} was not paused: {tail(output)}')


def resume(settings: Settings, address: str) -> None:
    def resumed() -> bool:
        console = send(settings, address, 'RESUME')
        return 'not paused' in console.communicate()[0] or console.returncode == 0

    if not wait_until(resumed, RESUME, 0.25):
        log(f'the pooler at {address} could not be resumed')


def interrupt(number: int, _frame: object) -> None:
    raise Failure(f'interrupted by {signal.Signals(number).name}')


@contextlib.contextmanager
def paused(settings: Settings, leader_serves: Callable[[], bool]) -> Iterator[None]:
    """Resumes after an error or a signal, unless the leader has stopped. The poolers then resume when they find a leader again."""
    addresses = socket.gethostbyname_ex(settings.poolers)[2] if settings.poolers else []
    handlers = {number: signal.signal(number, interrupt) for number in SIGNALS}
    consoles = {}
    try:
        for address in addresses:
            consoles[address] = send(settings, address, 'PAUSE')
        drain(settings, consoles)
        yield
    except BaseException:
        for number in SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        # A console that is still connecting must not send PAUSE after RESUME.
        for console in consoles.values():
            console.kill()
            console.wait()
        if leader_serves():
            with ThreadPoolExecutor() as threads:
                list(threads.map(lambda address: resume(settings, address), addresses))
        raise
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)
