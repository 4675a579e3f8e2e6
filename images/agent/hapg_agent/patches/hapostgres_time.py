"""The module `time` as Patroni uses it, with a clock that runs on evenly when somebody sets the host's.

Patroni measures how long something takes by the host's clock. Set back by a minute, that makes it sleep for a minute and lose its lock
meanwhile, while it tells the proxies that it leads. Set ahead, it tells them at once that it does not.
"""
from time import *

_start = time() - monotonic()


def time():
    """The time that it would be by the host's clock, had nobody set it since the start of this process."""
    return _start + monotonic()
