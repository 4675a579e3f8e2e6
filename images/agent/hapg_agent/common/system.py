"""Errors, secrets, programs, waits and threads."""
import os
import re
import subprocess
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import Future, ThreadPoolExecutor, wait
from pathlib import Path
from typing import Any, TypeVar

SECRETS = Path('/run/secrets')
# The factor for the time in which a connection or a response is expected. It follows patroni.ttl.
TIME_SCALE = int(os.environ.get('HAPG_TIME_SCALE', '1'))

Json = dict[str, Any]
Item = TypeVar('Item')
Result = TypeVar('Result')


class Failure(Exception):
    """An error whose message is shown to the operator. hapg can react to the code."""

    def __init__(self, message: str, code: str = 'failed') -> None:
        super().__init__(message)
        self.code = code


class ProgramFailure(Failure):
    def __init__(self, program: str, status: int, output: str) -> None:
        # The context of an SQL error can be longer than the tail.
        errors = re.findall(r'(?ms)^(?:psql:[^\n]* )?ERROR:  .*', output) if program == 'psql' else []
        super().__init__(' '.join(errors[0].split())[:4000] if errors else tail(output) or f'{program} exited with code {status}')
        self.status, self.output = status, output


def secret(name: str) -> str:
    return (SECRETS / name).read_text(errors='surrogateescape').rstrip('\n')


def tail(text: str, lines: int = 12) -> str:
    return ' '.join(' '.join(text.strip().splitlines()[-lines:]).split())[-1500:]


def describe(error: BaseException) -> str:
    """Omits the details of a server error, which may contain row data."""
    text = getattr(getattr(error, 'diag', None), 'message_primary', None) or str(error) or type(error).__name__
    return ' '.join(text.split())[:1500].rstrip('.')


def execute(*command: str | Path, environment: dict[str, str] | None = None, input: str = '', **options: Any) -> tuple[int, str, str]:
    """Returns the exit status, the output and the error output."""
    options.setdefault('cwd', '/tmp')
    if options.get('timeout'):
        options['timeout'] *= TIME_SCALE
    try:
        result = subprocess.run(command, env=os.environ | (environment or {}), input=os.fsencode(input), capture_output=True, **options)
    except subprocess.TimeoutExpired as error:
        raise Failure(f'no response within {error.timeout:.0f} s') from None
    return result.returncode, os.fsdecode(result.stdout), result.stderr.decode(errors='replace')


def run(*command: str | Path, **options: Any) -> str:
    status, output, error = execute(*command, **options)
    if status:
        # pg_upgrade and initdb also list the steps that succeeded.
        lines = [line for line in (error or output).splitlines() if not line.endswith(' ok')]
        raise ProgramFailure(Path(command[0]).name, status, '\n'.join(lines))
    return output


def wait_until(condition: Callable[[], object], seconds: float, interval: float = 0.01) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(interval)
    return True


def retry(work: Callable[[], Result], seconds: float, interval: float = 1) -> Result:
    """Raises the last failure when the time is over."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return work()
        except (Failure, OSError):
            if time.monotonic() >= deadline:
                raise
        time.sleep(interval)


def in_parallel(work: Callable[[Item], Result], items: Iterable[Item], workers: int = 8) -> list[Result]:
    with ThreadPoolExecutor(workers) as pool:
        return list(pool.map(work, items))


def read_each(read: Callable[[str], object], names: Iterable[str]) -> Json:
    """Reads concurrently. Each name appears either under 'values', or with the reason under 'errors'."""
    result: Json = {'values': {}, 'errors': {}}
    for name, future in {name: background(read, name) for name in names}.items():
        try:
            result['values'][name] = future.result()
        except (Failure, OSError) as error:
            result['errors'][name] = describe(error)
    return result


def background(work: Callable[..., Result], *arguments: object) -> Future[Result]:
    """Unlike an executor's threads, this one does not delay the exit."""
    future: Future[Result] = Future()

    def complete() -> None:
        try:
            future.set_result(work(*arguments))
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=complete, daemon=True).start()
    return future


def within(seconds: float, work: Callable[[], Result]) -> Result:
    seconds *= TIME_SCALE
    for future in wait([background(work)], seconds).done:
        return future.result()
    raise TimeoutError(f'no response within {seconds:.0f} s')
