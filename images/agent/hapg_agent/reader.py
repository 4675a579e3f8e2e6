"""Answers read-only requests concurrently in a member's container, so that a command starts only one process there."""
import json
import sys
import threading

from hapg_agent import contract
from hapg_agent.backup import catalog
from hapg_agent.common.system import background
from hapg_agent.database import live
from hapg_agent.etcd import health, membership
from hapg_agent.host import usage
from hapg_agent.importer import client
from hapg_agent.patroni import api, election
from hapg_agent.pgbouncer import control
from hapg_agent.postgres import access, activity, facts, losses, objects, replication, settings, work

# These imports determine which modules hapg sends.
__all__ = [
    'access', 'activity', 'api', 'catalog', 'client', 'control', 'election', 'facts', 'health', 'live', 'losses', 'membership',
    'objects', 'replication', 'settings', 'usage', 'work',
]


def main() -> None:
    """Each input and output line is a number, a space, and a request or its response. The response is empty if the function crashed."""
    output = threading.Lock()

    def answer(number: str, request: str) -> None:
        response = ''
        try:
            response = contract.encode(contract.respond(json.loads(request)))
        finally:
            with output:
                print(number, response, flush=True)

    for line in sys.stdin:
        background(answer, *line.split(' ', 1))
