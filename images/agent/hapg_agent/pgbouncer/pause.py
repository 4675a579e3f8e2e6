"""Holds the poolers' clients during a switchover or an upgrade."""
import contextlib
import re
import signal
from collections.abc import Callable, Iterator
from concurrent.futures import wait

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common.session import AbortableSession, Error
from hapg_agent.common.system import Failure, background, describe, read_each, retry, within
from hapg_agent.pgbouncer import control

# Seconds to wait for transactions to end, and for a pooler to resume.
DRAIN = 5
RESUME = 10
SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
# Neither a failed pooler nor a container that has joined the poolers' name may prevent an operation.
NOT_A_POOLER = 'certificate|does not support SSL|onnection refused|timeout expired|o route to host|no response'


def connect(cluster: Cluster, address: str) -> AbortableSession:
    try:
        return within(4, lambda: AbortableSession(control.console(cluster, address)))
    except Error as error:
        raise Failure(describe(error)) from None


def interrupt(number: int, _frame: object) -> None:
    raise Failure(f'the job was interrupted by {signal.Signals(number).name}', 'interrupted')


@contextlib.contextmanager
def paused(
    cluster: Cluster, drain: bool, warn: Callable[[str], None], resumes: Callable[[], bool] = lambda: True,
    before_drain: Callable[[], None] = lambda: None,
) -> Iterator[None]:
    """Holds new queries, and also resumes them after an error or a signal. Session pooling cannot drain until the server stops."""
    addresses = network.addresses(cluster.poolers.tasks)
    # All consoles connect first, so that a slow pooler does not hold the clients of the others.
    connected = read_each(lambda address: connect(cluster, address), addresses)
    consoles: dict[str, AbortableSession] = connected['values']
    handlers = {number: signal.signal(number, interrupt) for number in SIGNALS}
    try:
        if not addresses:
            warn(f'{cluster.poolers.tasks} could not be resolved, so no pooler was paused')
        for address, error in connected['errors'].items():
            if drain and not re.search(NOT_A_POOLER, error):
                raise Failure(f'the pooler at {address} could not be paused: {error}', 'refused')
            warn(f'the server at {address} is unreachable or could not be verified as a pooler, and was not paused: {error}')
        pauses = {address: background(console.run, 'PAUSE') for address, console in consoles.items()}
        if drain:
            before_drain()
            wait(pauses.values(), DRAIN)
            for address, pause in pauses.items():
                problem = f'the pooler at {address} could not be paused'
                if not pause.done():
                    raise Failure(f'{problem} within {DRAIN} s because of long-running transactions', 'refused')
                if (rejection := pause.exception()) and 'already' not in str(rejection):
                    raise Failure(f'{problem}: {describe(rejection)}', 'refused')
        yield
    finally:
        for number in SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        # A console must not send PAUSE after RESUME.
        for console in consoles.values():
            console.abort()
        if resumes():
            resumed = read_each(lambda address: retry(lambda: control.release(cluster, address), RESUME, 0.25), consoles)
            for address, error in resumed['errors'].items():
                warn(f"the pooler at {address} may still be paused ({error}): run 'doctor' to resume it")
        for number, handler in handlers.items():
            signal.signal(number, handler)
