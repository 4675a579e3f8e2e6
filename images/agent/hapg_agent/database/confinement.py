"""Disables the functions that a statement would run with more privileges than their owners have.

A call of a disabled function fails and identifies the function. That also finds the calls of dynamic SQL, which no catalog records.
"""
import contextlib
import functools
from collections.abc import Iterator
from typing import NamedTuple

from hapg_agent.common.session import Error, Session
from hapg_agent.database import catalog_flags
from hapg_agent.database.dependencies import COMPILED, PG_PROC
from hapg_agent.database.reach import Reach
from hapg_agent.database.script import Address
from hapg_agent.database.staging import Staging

FUNCTIONS = f"""
    SELECT oid, oid::regprocedure::text, proowner::regrole::text, prosecdef FROM pg_proc WHERE oid >= 16384 AND NOT {COMPILED}"""
# The roles that have all privileges of a role.
COVERING = """
    SELECT a.oid::regrole::text FROM pg_roles a, pg_roles b WHERE b.oid = %s::regrole
        AND (a.rolsuper OR (NOT b.rolsuper AND pg_has_role(a.oid, b.oid, 'USAGE') AND a.rolbypassrls >= b.rolbypassrls))"""


class Function(NamedTuple):
    name: str
    owner: str
    is_definer: bool


class Confinement:
    def __init__(self, source: Session, staging: Staging) -> None:
        self._admin, self._reach = staging.admin, Reach(source)
        self._originals = {name: oid for oid, name, *_ in source.run(FUNCTIONS)}
        self._functions = {oid: Function(*rest) for oid, *rest in self._admin.run(FUNCTIONS) if rest[0] in self._originals}
        self._covering = functools.cache(lambda role: set(self._admin.column(COVERING, role)))
        # For each SECURITY DEFINER function, the less privileged roles whose functions and whose expressions it can evaluate.
        self._callees = {oid: self._callees_of(function) for oid, function in self._functions.items() if function.is_definer}
        self._disabled: set[int] = set()

    @contextlib.contextmanager
    def working(self) -> Iterator[None]:
        with catalog_flags.saved_functions(self._admin):
            yield
            self._disable(set())

    def authors(self, subjects: list[Address], owners: set[str], can_write: bool) -> set[str]:
        """The roles whose expressions could use a privilege that they lack, if a statement on the subjects had those of an owner."""
        trusted = set.intersection(*map(self._covering, owners))
        return set().union(*(self._reach.expression_owners(subject, trusted, can_write) for subject in subjects))

    def prepare(self, roles: set[str], others: set[str]) -> None:
        """The next statement has only the privileges that all roles have. Parts of it can run as one of the others."""
        enabled = set.union(*map(self._covering, roles)).intersection(*map(self._covering, others))
        self._disable(
            {oid for oid, function in self._functions.items() if not function.is_definer and function.owner not in enabled}
            | {oid for oid, (functions, expressions) in self._callees.items() if expressions or functions & enabled})

    def cause(self, error: Error | None) -> Function | None:
        """The disabled function whose call raised the error."""
        detail = error.diag.message_detail if error and error.pgcode == catalog_flags.DISABLED else None
        return next((self._functions[oid] for oid in self._disabled if str(oid) == detail), None) if detail else None

    def _callees_of(self, function: Function) -> tuple[set[str], set[str]]:
        start, trusted = (PG_PROC, self._originals[function.name]), self._covering(function.owner)
        return self._reach.function_owners(start, trusted), self._reach.expression_owners(start, trusted, can_write=True)

    def _disable(self, functions: set[int]) -> None:
        if functions != self._disabled:
            catalog_flags.switch_functions(self._admin, list(functions - self._disabled), list(self._disabled - functions))
            self._disabled = functions
