"""Finds the roles whose code an object of the recovered database can evaluate. If that is unknown, it assumes all code of the database.

confinement.py intercepts the calls of a role's functions. A role's expressions, such as views and the checks of domains, cannot be
intercepted. They matter only if they use the privileges of the role that evaluates them.
"""
import collections
import functools
import re
from typing import NamedTuple

from hapg_agent.database.dependencies import COMPILED, PG_CLASS, PG_PROC
from hapg_agent.database.script import Address
from hapg_agent.postgres.session import Session

# A function of PostgreSQL or of an extension that can run a query, check any domain, or use its caller's privileges in another way.
PRIVILEGED = """(proname ~ 'to_xml|^(crosstab|connectby|xpath_table|pg_stat_get|pg_input_)|^(array|domain|record|(multi)?range)_in$'
    OR (provolatile = 'v' AND proname !~ '^(random|gen_random|uuid|clock_timestamp|timeofday)'))"""
# The address, the owner, the stored expression, whether only a write evaluates it, and whether it reads tables as the current role.
# A function's body and a materialized view's query have no owner here, because confinement.py and owners.py limit them.
EXPRESSIONS = """
    SELECT r.tableoid, r.oid, CASE WHEN relkind <> 'm' THEN relowner END, concat(ev_qual, ev_action), ev_type <> '1',
        EXISTS (SELECT FROM pg_options_to_table(reloptions) WHERE CASE option_name WHEN 'security_invoker' THEN option_value::bool END)
    FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class
    UNION ALL SELECT p.tableoid, p.oid, relowner, concat(polqual, polwithcheck), polcmd NOT IN ('r', '*'), true
    FROM pg_policy p JOIN pg_class c ON c.oid = polrelid
    UNION ALL SELECT k.tableoid, k.oid, coalesce(typowner, relowner), conbin::text, contypid = 0, false
    FROM pg_constraint k LEFT JOIN pg_type t ON t.oid = contypid LEFT JOIN pg_class c ON c.oid = conrelid
    UNION ALL SELECT d.tableoid, d.oid, relowner, replace(adbin::text, format(':funcid %s ', 'nextval'::regproc::oid), ''), true, false
    FROM pg_attrdef d JOIN pg_class c ON c.oid = adrelid
    UNION ALL SELECT t.tableoid, t.oid, relowner, concat(':funcid ', tgfoid, tgqual), true, false
    FROM pg_trigger t JOIN pg_class c ON c.oid = tgrelid WHERE tgenabled IN ('A', 'R')
    UNION ALL SELECT c.tableoid, oid, relowner, concat(indexprs, indpred, partexprs), true, false
    FROM pg_class c LEFT JOIN pg_index ON indexrelid = oid LEFT JOIN pg_partitioned_table ON partrelid = oid
    UNION ALL SELECT s.tableoid, s.oid, relowner, stxexprs::text, true, false FROM pg_statistic_ext s JOIN pg_class c ON c.oid = stxrelid
    UNION ALL SELECT tableoid, oid, typowner, typdefaultbin::text, true, false FROM pg_type
    UNION ALL SELECT tableoid, oid, proowner, proargdefaults::text, false, false FROM pg_proc
    UNION ALL SELECT tableoid, oid, NULL, prosqlbody::text, false, false FROM pg_proc
    UNION ALL SELECT tableoid, oid, oprowner, concat(':funcid ', oprcode::oid), false, false FROM pg_operator
    UNION ALL SELECT k.tableoid, k.oid, typowner, concat(':funcid ', castfunc), false, false
    FROM pg_cast k JOIN pg_type t ON t.oid IN (castsource, casttarget)
    UNION ALL SELECT p.tableoid, p.oid, proowner, concat(':funcid ', part::oid), false, false
    FROM pg_aggregate JOIN pg_proc p ON p.oid = aggfnoid,
        unnest(ARRAY[aggtransfn, aggfinalfn, aggcombinefn, aggmtransfn, aggminvtransfn, aggmfinalfn]) part"""
# The fields of Expression. For a read, the planner evaluates the constant parts of a table's expressions, but only a SECURITY DEFINER
# function could receive their values.
NOTABLE = f"""
    SELECT class, id, owner::regrole::text, needs_write AND has_definer IS NOT TRUE, is_opaque, is_opaque OR calls OR reads, callees
    FROM (SELECT * FROM ({EXPRESSIONS}) e (class, id, owner, tree, needs_write, is_invoker) WHERE id >= 16384 AND tree <> '') e, LATERAL (
        SELECT bool_or(is_library AND {PRIVILEGED}), bool_or(NOT has_function_privilege(owner, p.oid, 'EXECUTE')), bool_or(prosecdef),
            array_agg(p.oid::int8) FILTER (WHERE proowner <> owner AND NOT (is_library OR prosecdef))
        FROM regexp_matches(tree, ':(?:funcid|opfuncid|aggfnoid|winfnoid) ([0-9]+)', 'g') m JOIN pg_proc p ON p.oid = m[1]::oid, LATERAL (
            SELECT p.oid < 16384 OR ({COMPILED} AND prokind <> 'a')
                OR EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (p.tableoid, p.oid, 'e'))) l (is_library)
    ) functions (is_privileged, calls, has_definer, callees), LATERAL (
        SELECT bool_or(c.oid < 16384), bool_or(relowner <> owner AND (relkind = 'v' OR (is_invoker AND (
            relrowsecurity OR NOT has_table_privilege(owner, c.oid, 'SELECT') OR NOT has_schema_privilege(owner, relnamespace, 'USAGE')))))
        FROM regexp_matches(tree, ':relid ([0-9]+)', 'g') m JOIN pg_class c ON c.oid = m[1]::oid
    ) relations (reads_catalog, reads), LATERAL (
        SELECT is_privileged OR (class = {PG_PROC} AND (reads_catalog OR tree ~ ':commandType [^1]'))) o (is_opaque)
    WHERE is_opaque OR calls OR reads OR callees IS NOT NULL"""
# The body is null if it does not show what the function uses. The caller of a polymorphic function chooses a type, which can have code.
FUNCTIONS = f"""
    SELECT p.tableoid, p.oid, proowner::regrole::text, prosecdef, CASE WHEN lanname IN ('sql', 'plpgsql')
        AND NOT (prosecdef AND EXISTS (SELECT FROM pg_type WHERE oid = ANY (proargtypes) AND typtype = 'p')) THEN prosrc END
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid >= 16384 AND NOT {COMPILED}"""
# The query of a materialized view and the body of a SECURITY DEFINER function do not run with the privileges of the object's user.
# Their addresses have this catalog, and count only if the search starts at that object.
OWN = 0
# An object leads to what it uses, to its parts, and to its children. No catalog records that an expression uses the casts or operator
# classes of a type, as to_json and ORDER BY do, or that the planner replaces an operator with its negator or commutator.
EDGES = f"""
    SELECT classid, objid, refclassid, refobjid FROM pg_depend WHERE objid >= 16384 AND refobjid >= 16384 AND deptype IN ('n', 'a', 'i')
    UNION SELECT CASE WHEN classid = 'pg_rewrite'::regclass AND relkind = 'm' THEN {OWN} ELSE refclassid END, refobjid, classid, objid
    FROM pg_depend LEFT JOIN pg_class c ON (c.tableoid, c.oid) = (refclassid, refobjid)
    WHERE objid >= 16384 AND deptype IN ('a', 'i')
        AND classid = ANY ('{{pg_class,pg_constraint,pg_statistic_ext,pg_rewrite,pg_policy,pg_amop,pg_amproc}}'::regclass[])
        AND (classid, objid) NOT IN (SELECT tableoid, oid FROM pg_constraint WHERE contype = 'f')
    UNION SELECT {PG_CLASS}, inhparent, {PG_CLASS}, inhrelid FROM pg_inherits
    UNION SELECT 'pg_type'::regclass, type, tableoid, oid FROM pg_cast, unnest(ARRAY[castsource, casttarget]) type WHERE type >= 16384
    UNION SELECT 'pg_type'::regclass, opcintype, tableoid, oid FROM pg_opclass WHERE opcintype >= 16384
    UNION SELECT tableoid, oid, tableoid, other FROM pg_operator, unnest(ARRAY[oprnegate, oprcom]) other WHERE other >= 16384"""
# What the text of a function can refer to. It can use an operator or a cast without naming it, so these have an empty name.
NAMES = f"""
    SELECT relname::text, tableoid, oid, false FROM pg_class
    UNION ALL SELECT typname, tableoid, oid, false FROM pg_type WHERE oid >= 16384
    UNION ALL SELECT proname, tableoid, oid, {COMPILED} AND {PRIVILEGED} FROM pg_proc WHERE oid >= 16384 OR {PRIVILEGED}
    UNION ALL SELECT '', tableoid, oid, false FROM (SELECT tableoid, oid FROM pg_operator UNION ALL SELECT tableoid, oid FROM pg_cast) o
    WHERE oid >= 16384 AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (o.tableoid, o.oid, 'e'))"""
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
        self._source, self._functions = source, source.run(FUNCTIONS)
        self._expressions = [Expression(*row) for row in source.run(NOTABLE)]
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
        for catalog, oid, other_catalog, other_oid in self._source.run(EDGES):
            edges[catalog, oid].add((other_catalog, other_oid))
        for expression in self._expressions:
            if expression.is_opaque:
                edges[expression.catalog, expression.oid].add(EVERYTHING)
        named = collections.defaultdict(set, {word: {EVERYTHING} for word in OPAQUE})
        for name, catalog, oid, is_opaque in self._source.run(NAMES):
            # A name is recognized by its longest word, however it is quoted.
            named[max(WORD.findall(name.lower()), key=len, default='')].add(EVERYTHING if is_opaque else (catalog, oid))
        for catalog, oid, _, is_definer, body in self._functions:
            callees = edges[OWN if is_definer else catalog, oid]
            if body is None:
                callees.add(EVERYTHING)
            elif body:
                callees.update(*(named.get(word[:63], ()) for word in {'', *WORD.findall(body.lower())}))
        return edges
