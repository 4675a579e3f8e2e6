"""Copies what logical replication omits: sequences, large objects, materialized views and some tables."""
import os
from typing import Any

import catalog
import fence
from catalog import Table
from settings import in_parallel
from sql import Session, quote

CHUNK = 8 << 20
VIEW_SETTINGS = ['TimeZone', 'DateStyle', 'IntervalStyle', 'lc_monetary', 'extra_float_digits', 'bytea_output', 'row_security']

LARGE_OBJECTS = f"""
    SELECT m.oid, pg_get_userbyid(lomowner), obj_description(m.oid, 'pg_largeobject'), (
        SELECT jsonb_agg(DISTINCT jsonb_build_array(privilege_type, CASE WHEN grantee <> 0 THEN pg_get_userbyid(grantee) END, is_grantable))
        FROM aclexplode(lomacl) WHERE grantee <> lomowner
    ), (
        WITH RECURSIVE chunks (size, digest, more) AS (
            SELECT 0::bigint, '', true
            UNION ALL SELECT size + length(data), encode(sha256(convert_to(digest, 'UTF8') || data), 'hex'), length(data) = {CHUNK}
            FROM (SELECT * FROM chunks WHERE more OFFSET 0) c, lo_get(m.oid, size, {CHUNK}) AS data
        ) SELECT digest FROM chunks WHERE NOT more
    ) FROM pg_largeobject_metadata m"""

# Ordered so that each view comes after the views that it reads.
MATERIALIZED_VIEWS = f"""
    WITH RECURSIVE reads (root, relation) AS (
        SELECT oid, oid FROM ({catalog.RELATIONS}) c WHERE relkind = 'm' AND relispopulated
        UNION SELECT root, refobjid FROM reads JOIN pg_rewrite r ON ev_class = relation
        JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = r.oid AND refclassid = 'pg_class'::regclass
    ) SELECT root::regclass::text FROM reads GROUP BY root ORDER BY count(*)"""


class Remainder:
    """The first call of copy() precedes the pause. The second one reads only the origin, and writes only what has changed since."""

    def __init__(self, origin: Session, destination: Session, tables: list[Table], source: Session) -> None:
        self._origin, self._destination, self._tables = origin, destination, tables
        self._sequences = source.column(f"SELECT format('%I.%I', nspname, relname) FROM ({catalog.RELATIONS}) c WHERE relkind = 'S'")
        destination.run('SET session_replication_role = replica; SET synchronous_commit = on')
        self._copied = self._read(destination)

    def copy(self) -> None:
        self._origin.begin_snapshot()
        sequences, checksums, objects = current = self._read(self._origin)
        self._destination.run('BEGIN')
        if changed := sequences - self._copied[0]:
            self._destination.run(
                'SELECT setval(name::regclass, value, called) FROM unnest(%s, %s::bigint[], %s) AS s (name, value, called)',
                *map(list, zip(*changed)),
            )
        for table, checksum, copied in zip(self._tables, checksums, self._copied[1]):
            if checksum != copied:
                self._copy_table(table)
        self._destination.run('COMMIT')
        # Each large object takes a lock, so they cannot share one transaction.
        for oid in objects.keys() | self._copied[2].keys():
            if objects.get(oid) != self._copied[2].get(oid):
                self._destination.run(
                    'BEGIN; SET LOCAL synchronous_commit = off; SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE oid = %s', oid
                )
                if oid in objects:
                    self._copy_object(oid, *objects[oid][:3])
                self._destination.run('COMMIT')
        self._origin.run('COMMIT')
        self._copied = current

    def refresh_views(self, ordinary: Session) -> None:
        """Uses the settings of an ordinary session, because those of the import would change the results."""
        # SHOW would return the DateStyle that psycopg2 sets when it connects.
        defaults = ordinary.run('SELECT name, reset_val FROM pg_catalog.pg_settings')
        settings = ''.join(f'SET LOCAL {name} = {ordinary.literal(value)};' for name, value in defaults if name in VIEW_SETTINGS)
        for view in self._origin.column(MATERIALIZED_VIEWS):
            self._destination.run(f'{settings} REFRESH MATERIALIZED VIEW {view}')

    def _read(self, session: Session) -> tuple[set[Any], list[Any], dict[int, Any]]:
        sequences = set()
        for start in range(0, len(self._sequences), 50):
            names = self._sequences[start:start + 50]
            sequences.update(session.run(' UNION ALL '.join(f'SELECT {session.literal(n)}, last_value, is_called FROM {n}' for n in names)))
        objects = {oid: facts for oid, *facts in session.run(LARGE_OBJECTS)}
        return sequences, [catalog.checksum(session, table) for table in self._tables], objects

    def _copy_table(self, table: Table) -> None:
        self._destination.run(f'DELETE FROM {table.rows}')
        reading, writing = os.pipe()

        def transfer(session: Session, statement: str, descriptor: int, mode: str) -> None:
            with open(descriptor, mode) as file:
                session.connection.cursor().copy_expert(statement, file)

        in_parallel(lambda arguments: transfer(*arguments), [
            (self._destination, f'COPY {table.with_columns} FROM STDIN', reading, 'rb'),
            (self._origin, f"COPY (SELECT {', '.join(table.columns)} FROM {table.rows}) TO STDOUT", writing, 'wb'),
        ])

    def _copy_object(self, oid: int, owner: str, comment: str | None, grants: list[Any] | None) -> None:
        name = f'LARGE OBJECT {oid}'
        self._destination.run('SELECT lo_create(%s)', oid)
        offset = 0
        while data := self._origin.value('SELECT lo_get(%s, %s, %s)', oid, offset, CHUNK):
            self._destination.run('SELECT lo_put(%s, %s, %s)', oid, offset, data)
            offset += len(data)
        self._destination.run(';'.join([
            f'ALTER {name} OWNER TO {quote(owner)}', f'COMMENT ON {name} IS {self._destination.literal(comment)}',
            *(fence.grant(privilege, name, role, grantable) for privilege, role, grantable in grants or []),
        ]))
