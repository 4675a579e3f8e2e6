"""The loops of a background process. The PgBouncer image contains this module, so it imports nothing from the package."""
import sys
import threading
import time
from collections.abc import Callable


def log(source: str, text: str) -> None:
    """Writes the line at once, so that the lines of two threads do not mix."""
    print(f'{source}: {text}\n', end='', file=sys.stderr, flush=True)


def keep_running(source: str, loop: Callable[[], object], pause: float) -> None:
    """Runs a loop in its own thread. After an error, the loop starts again, and the other loops of the process are not affected."""
    def repeat() -> None:
        while True:
            try:
                loop()
            except Exception as error:
                log(source, f'restarting after an error: {error!r}')
            time.sleep(pause)

    threading.Thread(target=repeat, daemon=True).start()
