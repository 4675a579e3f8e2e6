"""Restores the names of the foreign keys of partitions. A dump has only the key of the partitioned table, whose name they would get."""
import collections
import secrets

from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import quote
from hapg_agent.copying.sessions import is_transient

# The schema and name of the table, what identifies the key within that table, and the key's name.
DERIVED = """
    WITH RECURSIVE keys (id, root) AS (
        SELECT oid, oid FROM pg_constraint WHERE contype = 'f' AND conparentid = 0
        UNION ALL SELECT oid, root FROM keys JOIN pg_constraint ON conparentid = id
    ), names AS (SELECT c.oid, ARRAY[nspname, relname]::text[] AS name FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace)
    SELECT own.name, top.name || r.conname::text || referenced.name, k.conname
    FROM keys JOIN pg_constraint k ON k.oid = id JOIN pg_constraint r ON r.oid = root
    JOIN names own ON own.oid = k.conrelid JOIN names top ON top.oid = r.conrelid JOIN names referenced ON referenced.oid = k.confrelid
    WHERE id <> root"""


def names(session: Session) -> dict[tuple[str, ...], str]:
    return {('.'.join(map(quote, table)), *key): quote(name) for table, key, name in session.run(DERIVED)}


def rename(original: Session, copy: Session) -> None:
    """If a name is in use, the keys of that table keep their names, and the comparison reports them."""
    wanted = names(original)
    changes = collections.defaultdict(list)
    for key, name in names(copy).items():
        if wanted.get(key, name) != name:
            # Two keys may have to exchange their names.
            changes[key[0]].append((name, f'hapostgres_{secrets.token_hex(8)}', wanted[key]))
    for table, steps in changes.items():
        try:
            copy.run(';'.join(f'ALTER TABLE {table} RENAME CONSTRAINT {step[i]} TO {step[i + 1]}' for i in (0, 1) for step in steps))
        except Error as error:
            if is_transient(error):
                raise
