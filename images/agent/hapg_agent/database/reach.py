"""Finds the roles whose code an object of the recovered database can evaluate. If that is unknown, it assumes all code of the database.

confinement.py intercepts the calls of a role's functions. A role's expressions, such as views and the checks of domains, cannot be
intercepted. They matter only if they use the privileges of the role that evaluates them.
"""
import collections
import functools
import re
import string
from importlib.resources import files
from typing import NamedTuple

from hapg_agent.common.session import Session
from hapg_agent.database.dependencies import COMPILED, PG_CLASS, PG_PROC
from hapg_agent.database.script import Address

# The query of a materialized view and the body of a SECURITY DEFINER function do not run with the privileges of the object's user.
# Their addresses have this catalog, and count only if the search starts at that object.
OWN = 0
FACTS = string.Template((files('hapg_agent.database') / 'reach.sql').read_text()).safe_substitute(COMPILED=COMPILED, OWN=OWN)
WORD = re.compile('[a-z0-9_]+')
# Dynamic SQL, and writes, which evaluate defaults and triggers.
OPAQUE = {'execute', 'insert', 'update', 'delete', 'merge'}
EVERYTHING: Address = (0, 0)


class Expression(NamedTuple):
    catalog: int
    oid: int
    owner: str | None
    needs_write: bool
    # Whether the catalogs do not show what it uses.
    is_opaque: bool | None
    # Whether it can do more than its owner could, apart from what its callees do.
    uses_privileges: bool | None
    # The functions of other roles that it calls with the current role's privileges.
    callees: list[int] | None


class Reach:
    """Each method omits the trusted roles. It reads the dependencies only if the database has code of another role."""

    def __init__(self, source: Session) -> None:
        self._source, self._functions = source, source.run(f'{FACTS} TABLE functions')
        self._expressions = [Expression(*row) for row in source.run(f'{FACTS} TABLE expressions')]
        self._reads = functools.cache(
            lambda function: any(found == EVERYTHING or found[0] == PG_CLASS for found in self._reached((PG_PROC, function))))

    def expression_owners(self, start: Address, trusted: set[str], can_write: bool) -> set[str]:
        return self._owners(start, [
            (EVERYTHING if e.needs_write else (e.catalog, e.oid), e.owner) for e in self._expressions
            if e.owner and e.owner not in trusted and (can_write or not e.needs_write)
            and (e.uses_privileges or any(map(self._reads, e.callees or [])))
        ])

    def function_owners(self, start: Address, trusted: set[str]) -> set[str]:
        return self._owners(start, [
            ((catalog, oid), owner) for catalog, oid, owner, is_definer, _ in self._functions if not is_definer and owner not in trusted
        ])

    def _owners(self, start: Address, code: list[tuple[Address, str]]) -> set[str]:
        reached = self._reached(start) if code else set()
        return {owner for address, owner in code if address in reached or EVERYTHING in reached}

    def _reached(self, start: Address) -> set[Address]:
        pending = [start, (OWN, start[1])]
        reached = set(pending)
        while pending and EVERYTHING not in reached:
            found = self._edges.get(pending.pop(), set()) - reached
            reached |= found
            pending += found
        return reached

    @functools.cached_property
    def _edges(self) -> dict[Address, set[Address]]:
        edges: dict[Address, set[Address]] = collections.defaultdict(set)
        for catalog, oid, other_catalog, other_oid in self._source.run(f'{FACTS} TABLE edges'):
            edges[catalog, oid].add((other_catalog, other_oid))
        for expression in self._expressions:
            if expression.is_opaque:
                edges[expression.catalog, expression.oid].add(EVERYTHING)
        named = collections.defaultdict(set, {word: {EVERYTHING} for word in OPAQUE})
        for name, catalog, oid, is_opaque in self._source.run(f'{FACTS} TABLE names'):
            # A name is recognized by its longest word, however it is quoted.
            named[max(WORD.findall(name.lower()), key=len, default='')].add(EVERYTHING if is_opaque else (catalog, oid))
        for catalog, oid, _, is_definer, body in self._functions:
            callees = edges[OWN if is_definer else catalog, oid]
            if body is None:
                callees.add(EVERYTHING)
            elif body:
                callees.update(*(named.get(word[:63], ()) for word in {'', *WORD.findall(body.lower())}))
        return edges
