"""Programs, waits and durable file operations."""
import os
import shutil
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from settings import SECRETS


class Failure(Exception):
    """An error whose message is shown to the operator."""


def log(message: str) -> None:
    print(f'upgrade: {message}', file=sys.stderr, flush=True)


def tail(text: str, lines: int = 12) -> str:
    return ' '.join(' '.join(text.strip().splitlines()[-lines:]).split())[-1500:]


def run(*command: str | Path, environment: dict[str, str] | None = None) -> str:
    result = subprocess.run(
        command, env={**os.environ, **(environment or {})}, cwd='/tmp', capture_output=True, encoding='utf-8', errors='replace'
    )
    if result.returncode:
        output = '\n'.join(line for line in (result.stderr or result.stdout).splitlines() if not line.endswith(' ok'))
        raise Failure(f'{Path(command[0]).name} exited with code {result.returncode}: {tail(output)}')
    return result.stdout


def wait_until(condition: Callable[[], object], seconds: float, interval: float = 0.05) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(interval)
    return True


def tls() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(SECRETS / 'ca.crt')
    context.load_cert_chain(SECRETS / 'internal-client.crt', SECRETS / 'internal-client.key')
    return context


def fsync(*paths: Path) -> None:
    for path in paths:
        descriptor = os.open(path, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)


def rename(source: Path, target: Path) -> None:
    source.rename(target)
    fsync(source.parent, target.parent)


def write(path: Path, text: str = '') -> None:
    temporary = path.with_suffix('.tmp')
    temporary.write_text(text)
    fsync(temporary)
    rename(temporary, path)


def remove(directory: Path) -> None:
    if directory.exists():
        shutil.rmtree(directory)


def files(directory: Path) -> list[Path]:
    return [Path(parent, name) for parent, _, names in os.walk(directory) for name in names]
