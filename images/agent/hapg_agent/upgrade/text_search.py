"""Finds the objects that depend on how text search, pg_trgm and ltree fold case.

Version 18 uses the database's collation provider for that, and earlier versions use libc. No collation version reflects the change.
"""
import re
from collections.abc import Iterator

from hapg_agent.common.session import Session
from hapg_agent.upgrade.settings import Settings
from hapg_agent.upgrade.sql import Connector

# The builtin C.UTF-8, which new clusters use, folds case like libc's C.UTF-8. The column datlocale does not exist before version 17.
DATABASES = '''
SELECT datname FROM pg_database d WHERE datallowconn AND datconnlimit <> -2 AND datlocprovider <> 'c'
  AND NOT (datlocprovider = 'b' AND to_jsonb(d) ->> 'datlocale' = 'C.UTF-8' AND lower(datctype) IN ('c.utf-8', 'c.utf8'))
'''

# For each function: whether it folds case or may call anything, the names that can invoke it, its parse trees, and its source text.
FUNCTIONS = r'''
SELECT p.oid,
  CASE WHEN lanname = 'internal' THEN prosrc ~ '(?<!array_)to_ts(vector|query)|^ts_(lexize|headline|match_t[tq])'
       WHEN lanname = 'c' THEN probin ~ 'pg_trgm$' OR probin ~ 'ltree$' AND prosrc ~ 'q_r|_compress$'
       ELSE lanname NOT IN ('sql', 'plpgsql') OR prosrc ~* '\m(execute|ts_stat|query_to_xml)\M' END,
  proname::text || ARRAY(
    SELECT oprname::text FROM pg_operator WHERE oprcode = p.oid
    UNION SELECT typname::text FROM pg_cast JOIN pg_type t ON t.oid = casttarget WHERE castfunc = p.oid
  ),
  concat(prosqlbody, proargdefaults, ' :funcid ' || aggtransfn::oid, ' :funcid ' || aggfinalfn::oid),
  CASE WHEN lanname IN ('sql', 'plpgsql') THEN prosrc ELSE '' END
FROM pg_proc p JOIN pg_language l ON l.oid = prolang LEFT JOIN pg_aggregate ON aggfnoid = p.oid
WHERE p.oid >= 16384 OR proname ~ '^ts_|to_ts'
'''

# Indexes and partition keys with their parse trees. The support functions of the operator classes count as calls.
KEYS = '''
SELECT relation::regclass::text, concat(trees, (
  SELECT string_agg(' :funcid ' || amproc::oid, '') FROM pg_opclass c JOIN pg_amproc ON amprocfamily = opcfamily
  WHERE c.oid = ANY (classes) AND c.oid >= 16384
))
FROM (
  SELECT indexrelid, indclass, concat(indexprs, indpred) FROM pg_index WHERE indexrelid >= 16384
  UNION ALL SELECT partrelid, partclass, partexprs::text FROM pg_partitioned_table
) keys(relation, classes, trees) JOIN pg_class r ON r.oid = relation
WHERE relpersistence <> 't'
'''

# Generated columns and materialized views with their parse trees.
COMPUTED = '''
SELECT format('%s.%I', attrelid::regclass, attname), adbin::text
FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) WHERE attgenerated <> ''
UNION ALL SELECT ev_class::regclass::text, ev_action::text FROM pg_rewrite JOIN pg_class r ON r.oid = ev_class WHERE relkind = 'm'
'''

COLUMNS = '''
WITH RECURSIVE types(id) AS (
  VALUES ('tsvector'::regtype::oid), ('tsquery'::regtype::oid)
  UNION SELECT outer_type FROM types JOIN (
    SELECT oid, greatest(typelem, typbasetype) FROM pg_type
    UNION ALL SELECT reltype, atttypid FROM pg_attribute JOIN pg_class r ON r.oid = attrelid WHERE reltype <> 0
  ) parts(outer_type, id) USING (id)
)
SELECT format('%s.%I', attrelid::regclass, attname) FROM pg_attribute JOIN types ON id = atttypid JOIN pg_class r ON r.oid = attrelid
WHERE relkind IN ('r', 'p', 'm') AND NOT relispartition AND relpersistence <> 't'
'''


def calls(trees: str) -> set[int]:
    return {int(oid) for oid in re.findall(r':(?:funcid|opfuncid|aggfnoid|winfnoid) (\d+)', trees)}


def affected_functions(session: Session) -> set[int]:
    """PostgreSQL records no dependencies for a body that is a string, so any mention of a name counts as a call."""
    functions = session.run(FUNCTIONS)
    affected: set[int] = set()
    added = {oid: names for oid, folds, names, _, _ in functions if folds}
    while added:
        affected.update(added)
        patterns = {rf'\b{name}\b' if name.isidentifier() else re.escape(name) for names in added.values() for name in names}
        mention = re.compile('|'.join(patterns), re.IGNORECASE)
        added = {
            oid: names for oid, _, names, trees, source in functions
            if oid not in affected and (calls(trees) & affected or mention.search(source))
        }
    return affected


def dependents(session: Session, query: str) -> list[str]:
    affected = affected_functions(session)
    return [name for name, trees in session.run(query) if calls(trees) & affected]


def sessions(settings: Settings, leader: Connector) -> Iterator[tuple[str, Session]]:
    if not settings.old_version < 18 <= settings.new_version:
        return
    with leader.connect() as session:
        databases = session.column(DATABASES)
    for database in databases:
        with leader.connect(database) as session:
            session.run('SET jit = off')
            yield database, session


def keys(settings: Settings, leader: Connector) -> list[str]:
    return [f'{database}.{name}' for database, session in sessions(settings, leader) for name in dependents(session, KEYS)]


def stored_values(settings: Settings, leader: Connector) -> list[str]:
    return [
        f'{database}.{name}'
        for database, session in sessions(settings, leader) for name in session.column(COLUMNS) + dependents(session, COMPUTED)
    ]
