"""A psql session for frequent queries. A new login for each query would load the members while clients wait."""
import contextlib
import json
import os
import subprocess
from typing import Any

from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, Json, describe, within


class Polling:
    """Logs in at the first query, and again after a failure. Only one thread may query at a time."""

    def __init__(self, server: Endpoint, **variables: object) -> None:
        self._environment = os.environ | server.with_options('statement_timeout=5s', 'jit=off').environment
        self._variables = [f'--set={name}={value}' for name, value in variables.items()]
        self._process: subprocess.Popen[bytes] | None = None

    def records(self, query: str) -> list[Json]:
        process = self._process = self._process or subprocess.Popen(
            ['psql', '-XqwAt', '--set=ON_ERROR_STOP=1', *self._variables], env=self._environment,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )
        assert process.stdin and process.stdout
        try:
            # If psql has exited, its output has the reason.
            with contextlib.suppress(BrokenPipeError):
                process.stdin.write(f'SELECT to_json(ARRAY(SELECT to_json(record) FROM ({query}) record));\n'.encode())
                process.stdin.flush()
            # A signal to a process that has just exited causes a warning.
            while (line := os.fsdecode(within(8, process.stdout.readline))).startswith('WARNING'):
                pass
            if line.startswith('['):
                return json.loads(line)
        except (OSError, ValueError) as error:
            line = describe(error)
        self.close()
        raise Failure(line.strip().removeprefix('psql: error: ') or 'the connection was closed')

    def value(self, expression: str) -> Any:
        return self.records(f'SELECT ({expression}) AS value')[0]['value']

    def close(self) -> None:
        if process := self._process:
            self._process = None
            with contextlib.suppress(OSError), process:
                process.kill()
