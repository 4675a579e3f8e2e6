"""The election's commands in a member's container: python3 -m hapg_agent.election COMMAND...

wait       runs before Patroni, and prints a line when Patroni may start
watch      runs beside Patroni, replaces a silent leader, and stops the container if the member has diverged
promote    runs before a promotion and after initdb
rewind     runs before pg_rewind

If the member must not proceed, 'promote' and 'rewind' end their parent process. The next container then runs 'wait'.
"""
import contextlib
import os
import signal
import socketserver
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

import yaml  # type: ignore[import]
from hapg_agent.common.system import Failure, Json, describe
from hapg_agent.election.member import Member
from hapg_agent.election.record import MEMBERS
from hapg_agent.election.succession import Succession

# While this file exists, the health check does not expect Patroni to run.
WAITING = Path('/tmp/electing')
SOCKET = Path('/run/postgresql/election')
RETRY_INTERVAL = 0.5
WATCH_INTERVAL = 2


def read_settings() -> Json:
    settings: Json = {}
    for file in sorted(Path('/etc/patroni').glob('*.yml')):
        for key, value in (yaml.load(file.read_bytes(), yaml.CSafeLoader) or {}).items():
            settings[key] = settings.get(key, {}) | value if isinstance(value, dict) else value
    return settings


def ask(member: Member, question: Callable[[], bool]) -> bool:
    """Repeats the question until it has an answer. The only member of a cluster needs no election."""
    while len(member.members) > 1:
        try:
            return question()
        # RuntimeError is raised if a thread cannot start.
        except (OSError, Failure, RuntimeError) as error:
            member.log(f'retrying after an error: {describe(error)}')
            time.sleep(RETRY_INTERVAL)
    return True


def wait(member: Member) -> None:
    while not ask(member, member.may_start):
        WAITING.touch()
        time.sleep(RETRY_INTERVAL)
    WAITING.unlink(missing_ok=True)


def serve_promotions(member: Member) -> None:
    """Answers pre-promote.sh. Clients wait during a promotion, and Python takes more than a second to start on a busy host."""
    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            while self.rfile.readline().strip():
                pass
            with contextlib.suppress(OSError):
                if len(member.members) < 2 or member.may_promote():
                    self.wfile.write(b'HTTP/1.0 204 No Content\r\n\r\n')

    SOCKET.unlink(missing_ok=True)
    server = socketserver.UnixStreamServer(str(SOCKET), Handler)
    threading.Thread(target=server.serve_forever, args=[None], daemon=True).start()


def watch(member: Member) -> None:
    serve_promotions(member)
    Succession(member).start()
    # 'wait' has just read the record, and Patroni is starting.
    time.sleep(1)
    while ask(member, member.watch):
        time.sleep(WATCH_INTERVAL)
    os.kill(int(os.environ['HAPG_ENTRYPOINT']), signal.SIGTERM)


def require(member: Member, permission: Callable[[], bool]) -> None:
    if not ask(member, permission):
        member.log('etcd has no current record of the cluster. Restarting to compare the data of this member')
        # After a mere failure, Patroni would write the record or start PostgreSQL. It has no handler for this signal.
        os.kill(os.getppid(), signal.SIGUSR1)
        sys.exit(1)


def run(command: str, member: Member) -> None:
    if command in ('wait', 'watch'):
        {'wait': wait, 'watch': watch}[command](member)
    else:
        require(member, {'promote': member.may_promote, 'rewind': member.may_rewind}[command])


def main(commands: list[str]) -> None:
    settings = read_settings()
    for command in commands:
        # The configuration of an earlier release does not list the members.
        if MEMBERS in settings.get('bootstrap', {}).get('dcs', {}):
            run(command, Member(settings))
        if command == 'wait':
            print('Patroni may start', flush=True)


main(sys.argv[1:])
