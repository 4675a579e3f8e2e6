"""Runs a statement of the dump so that its names resolve as they did in the original.

pg_dump cannot qualify the operator of NULLIF, IS DISTINCT FROM, CASE, JOIN USING or a row comparison. Its schema must be on the search
path. A function in that schema could then capture a call, so the transaction fails if it refers to any unexpected function or operator.
"""
import re
from collections.abc import Callable

from hapg_agent.common.session import Error, Session
from hapg_agent.database.script import Entry

# The error code of that check.
CAPTURED = 'HP001'
SAFE_PATH = 'SET LOCAL search_path = pg_catalog, pg_temp;'
UNQUALIFIED = re.compile(r'NULLIF\(|IS DISTINCT FROM|CASE |USING \(|ROW\(| IN \(| ANY \(| ALL \(')
CALLS = "pg_identify_object(refclassid, refobjid, 0) WHERE deptype = 'n' AND refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass)"
# For each object, and for the object that it is a part of.
EXPECTED = f"""
    SELECT class, id, array_agg(DISTINCT identity), string_agg(DISTINCT schema, ', ') FILTER (WHERE type = 'operator')
    FROM pg_depend d, LATERAL (
        SELECT classid, objid
        UNION SELECT p.refclassid, p.refobjid FROM pg_depend p WHERE (p.classid, p.objid) = (d.classid, d.objid) AND p.deptype IN ('a', 'i')
    ) whole (class, id), {CALLS} AND objid >= 16384 GROUP BY 1, 2"""


class Resolution:
    def __init__(self, source: Session, search_path: str, check: str) -> None:
        """check names the function that staging.py creates."""
        self._literal, self._search_path, self._check = source.literal, search_path, check
        self._expected = {(catalog, oid): rest for catalog, oid, *rest in source.run(EXPECTED)}

    def run(self, entry: Entry, execute: Callable[[str, str, str], Error | None]) -> Error | None:
        """execute receives a prologue, the statement and an epilogue for one transaction."""
        names, schemas = self._expected.get(entry.key, ([], None))

        def with_path(path: str) -> Error | None:
            prologue = f"{entry.defaults} SELECT pg_catalog.set_config('search_path', {self._literal(f'pg_catalog, {path}')}, true);"
            return execute(prologue, entry.text, f'; SELECT {self._check}({self._literal(names)})')

        schemas = schemas if schemas and UNQUALIFIED.search(entry.text) else None
        error = with_path(schemas) if schemas else None
        # If the check has failed, the comparison reports the operators that the safe path selects.
        if not schemas or (error and (error.pgcode == CAPTURED or (error.pgcode.startswith('42') and not error.diag.context))):
            error = execute(entry.defaults + SAFE_PATH, entry.text, '')
        # An error within a function has a context. The function may use unqualified names.
        if error and error.diag.context and error.pgcode.startswith('42'):
            return with_path(', '.join(filter(None, [schemas, self._search_path]))) and error
        return error
