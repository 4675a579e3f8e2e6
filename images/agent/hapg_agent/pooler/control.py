"""Reads, pauses and resumes the poolers through their consoles."""
import contextlib
import os
import re
import signal
import subprocess
from collections.abc import Callable, Iterator

from hapg_agent import network
from hapg_agent.cluster import Cluster, login
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, Json, read_each, retry, tail, wait_until, within
from hapg_agent.pooler import load

# Seconds to wait for transactions to end, and for a pooler to resume.
DRAIN = 5
RESUME = 10
SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
# Neither a failed pooler nor a container that has joined the poolers' name may prevent an operation.
NOT_A_POOLER = 'certificate|does not support SSL|onnection refused|timeout expired|o route to host|no response'


def console(cluster: Cluster, address: str, admin: bool = True) -> Endpoint:
    user, password = (cluster.pooler_user, 'pgbouncer_password') if admin else (cluster.monitor_user, 'monitor_password')
    return login(cluster.poolers.host, cluster.poolers.port, user, password).replace(hostaddr=address, dbname='pgbouncer')


def pools(cluster: Cluster) -> Json:
    return read_each(lambda address: load.show(console(cluster, address, admin=False), 'POOLS'), network.addresses(cluster.poolers.tasks))


def states(cluster: Cluster, resume: bool) -> Json:
    """The states are 'active', 'paused', 'suspended' and 'resumed'. The load of a pooler that holds its clients is not read."""
    def read(address: str) -> Json:
        state = ' '.join(name for name, value in console(cluster, address).rows('SHOW STATE', timeout=15) if value == 'yes')
        if resume and state == 'paused':
            release(cluster, address)
            state = 'resumed'
        return {'state': state, 'load': load.read(console(cluster, address)) if state == 'active' and not resume else None}

    return read_each(read, network.addresses(cluster.poolers.tasks))


def release(cluster: Cluster, address: str) -> None:
    try:
        console(cluster, address).psql('RESUME', timeout=5)
    except Failure as failure:
        if 'not paused' not in str(failure):
            raise


class Pause:
    """A console that connects in advance, so that a slow pooler does not hold the clients of the others."""

    def __init__(self, endpoint: Endpoint) -> None:
        self.process = subprocess.Popen(
            ['psql', '-XqwAt', '--set=ON_ERROR_STOP=1', '--command=SHOW VERSION', '--file=-'], env=os.environ | endpoint.environment,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0,
        )
        assert self.process.stdin and self.process.stdout
        self._input, self._output = self.process.stdin, self.process.stdout

    def connect(self) -> None:
        if not (line := within(4, self._output.readline).decode(errors='replace')).startswith('PgBouncer'):
            raise Failure(line)

    def send(self) -> None:
        with contextlib.suppress(BrokenPipeError), self._input:
            self._input.write(b'PAUSE;\n')

    def error(self) -> str:
        return tail(self._output.read().decode(errors='replace')) if self.process.poll() else ''


def interrupt(number: int, _frame: object) -> None:
    raise Failure(f'the job was interrupted by {signal.Signals(number).name}', 'interrupted')


@contextlib.contextmanager
def paused(
    cluster: Cluster, drain: bool, warn: Callable[[str], None], resumes: Callable[[], bool] = lambda: True,
    before_drain: Callable[[], None] = lambda: None,
) -> Iterator[None]:
    """Holds new queries, and also resumes them after an error or a signal. Session pooling cannot drain until the server stops."""
    consoles = {address: Pause(console(cluster, address)) for address in network.addresses(cluster.poolers.tasks)}
    connected = read_each(lambda address: consoles[address].connect(), consoles)
    held = {address: consoles[address] for address in connected['values']}
    handlers = {number: signal.signal(number, interrupt) for number in SIGNALS}
    try:
        if not consoles:
            warn(f'{cluster.poolers.tasks} could not be resolved, so no pooler was paused')
        for address, error in connected['errors'].items():
            if drain and not re.search(NOT_A_POOLER, error):
                raise Failure(f'the pooler at {address} could not be paused: {error}', 'refused')
            warn(f'the server at {address} is unreachable or could not be verified as a pooler, and was not paused: {error}')
        for pause in held.values():
            pause.send()
        if drain:
            before_drain()
            wait_until(lambda: all(pause.process.poll() is not None for pause in held.values()), DRAIN)
            for address, pause in held.items():
                problem = f'the pooler at {address} could not be paused'
                if pause.process.poll() is None:
                    raise Failure(f'{problem} within {DRAIN} s because of long-running transactions', 'refused')
                if (error := pause.error()) and 'already' not in error:
                    raise Failure(f'{problem}: {error}', 'refused')
        yield
    finally:
        for number in SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        # A console must not send PAUSE after RESUME.
        for pause in consoles.values():
            pause.process.kill()
            pause.process.wait()
        if resumes():
            for address, error in read_each(lambda at: retry(lambda: release(cluster, at), RESUME, 0.25), held)['errors'].items():
                warn(f"the pooler at {address} may still be paused ({error}): run 'doctor' to resume it")
        for number, handler in handlers.items():
            signal.signal(number, handler)
