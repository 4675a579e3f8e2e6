"""A session for frequent queries. A new login for each query would load the members while clients wait."""
import json
from typing import Any

from hapg_agent.common.session import AbortableSession, Error
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, Json, describe, within

# Seconds for a login, and for a query. statement_timeout does not apply if the server is frozen.
PATIENCE = 8


class Polling:
    """Logs in at the first query, and again after a failure. Only one thread may query at a time."""

    def __init__(self, server: Endpoint) -> None:
        self._server = server.with_options('statement_timeout=5s', 'jit=off')
        self._session: AbortableSession | None = None

    def records(self, query: str) -> list[Json]:
        try:
            session = self._session = self._session or within(PATIENCE, lambda: AbortableSession(self._server))
            rows = within(PATIENCE, lambda: session.column(f'SELECT to_json(record)::text FROM ({query}) record'))
        except (Error, OSError) as error:
            self.close()
            raise Failure(describe(error)) from None
        return [json.loads(row) for row in rows]

    def value(self, expression: str) -> Any:
        return self.records(f'SELECT ({expression}) AS value')[0]['value']

    def close(self) -> None:
        if session := self._session:
            self._session = None
            session.abort()
