"""Usage: python3 -m hapg_agent.pooler CONFIGURATION LEADER_NAME [NAME_FOR_IMPORTED_DATABASES]

Prints the path of the configuration with which PgBouncer must start, and then runs for as long as the container.
"""
import contextlib
import os
import sys

from hapg_agent.common import service
from hapg_agent.pooler import follow_leader, pool_entries, share_connections


def main(configuration: str, *names: str) -> None:
    if total := os.environ.get('HAPG_MAX_SERVER_CONNECTIONS'):
        follower = pool_entries.Follower(domain=names[0].partition('.')[2])
        follower.refresh()
        for loop in follower.run, share_connections.prepare(configuration, int(total), follower).run:
            service.keep_running('share-connections', loop, 1)
        configuration = share_connections.LIMITED
    # If this process was restarted, the entrypoint no longer reads its output.
    with contextlib.suppress(BrokenPipeError):
        os.write(sys.stdout.fileno(), f'{configuration}\n'.encode())
    follow_leader.main(*names)


main(*sys.argv[1:])
