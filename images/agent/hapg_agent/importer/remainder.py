"""Copies what logical replication omits: sequences, large objects, materialized views and some tables."""
import functools
from typing import Any

from hapg_agent.common.session import Session
from hapg_agent.common.sql import quote
from hapg_agent.copying import catalog, checksums, rows, sequences
from hapg_agent.copying.catalog import Table
from hapg_agent.importer import fence
from hapg_agent.importer.context import Context
from hapg_agent.importer.settings import Database

CHUNK = 8 << 20
INV_WRITE = 0x20000
# The tables are replaced in one transaction, unless it would hold more locks than this.
MAX_LOCKS = 1000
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


class Remainder:
    """The first call of copy() precedes the pause. The second one reads only the origin, and writes only what has changed since."""

    def __init__(self, context: Context, database: Database, origin: Session, destination: Session, tables: list[Table]) -> None:
        self._origin, self._destination, self._tables = origin, destination, tables
        self._defaults = context.source.defaults(database)
        self._owners = dict.fromkeys(context.replaced_owners(database), database.owner)
        self._roles = [None, *destination.column('SELECT rolname FROM pg_roles')]
        source = destination if context.state.is_promoted else origin
        self._sequences = sequences.names(source)
        destination.run('SET session_replication_role = replica; SET synchronous_commit = on')
        self._copied = self._read(destination)

    def copy(self, is_fenced: bool) -> None:
        self._origin.begin_snapshot()
        positions, sums, objects = current = self._read(self._origin)
        sequences.write(self._destination, list(positions - self._copied[0]))
        self._destination.run('BEGIN')
        for index, table in enumerate(self._tables):
            if sums[index] != self._copied[1][index]:
                with self._origin.savepoint():
                    self._copy_table(table)
                    # The table may have been truncated since its checksum was read.
                    if not is_fenced:
                        sums[index] = checksums.read(self._origin, table)[:2]
                if self._destination.value('SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid()') > MAX_LOCKS:
                    self._destination.run('COMMIT; BEGIN')
        self._destination.run('COMMIT')
        # Each large object takes a lock, so they cannot share one transaction.
        for oid in objects.keys() | self._copied[2].keys():
            if objects.get(oid) != (before := self._copied[2].get(oid)):
                self._destination.run('BEGIN; SET LOCAL synchronous_commit = off')
                if oid not in objects:
                    self._destination.run('SELECT lo_unlink(%s)', oid)
                else:
                    if not before or before[:3] != objects[oid][:3]:
                        self._create_object(oid, *objects[oid][:3])
                    self._fill_object(oid)
                self._destination.run('COMMIT')
        self._origin.run('COMMIT')
        self._copied = current

    def refresh_views(self, ordinary: Session) -> None:
        """Uses the settings of an ordinary session, because those of the import would change the results."""
        # SHOW would return the DateStyle that psycopg2 sets when it connects.
        defaults = ordinary.run('SELECT name, reset_val FROM pg_catalog.pg_settings')
        defaults = [row for row in defaults if row[0] in VIEW_SETTINGS]
        settings = ''.join(f'SET LOCAL {name} = {ordinary.literal(value)};' for name, value in (dict(defaults) | self._defaults).items())
        for view in self._origin.column(catalog.MATERIALIZED_VIEWS):
            self._destination.run(f'{settings} REFRESH MATERIALIZED VIEW {view}')

    def _read(self, session: Session) -> tuple[set[Any], list[Any], dict[int, Any]]:
        positions = sequences.read(session, self._sequences)
        objects = {}
        for oid, owner, comment, grants, digest in session.run(LARGE_OBJECTS):
            owner = self._owners.get(owner, owner)
            objects[oid] = owner, comment, [grant for grant in grants or [] if grant[1] != owner], digest
        return positions, [checksums.read(session, table)[:2] for table in self._tables], objects

    def _copy_table(self, table: Table) -> None:
        """Keeps the unchanged rows, because they may violate a NOT VALID constraint."""
        digest = f'sha256(textsend({checksums.text_of(table.columns)}))'
        fields = {f'c{number}': table.types[column] for number, column in enumerate(table.columns)}
        self._destination.run(f"CREATE TEMP TABLE incoming (digest bytea{''.join(f', {name} {kind}' for name, kind in fields.items())})")
        read = f"COPY (SELECT {', '.join([digest, *table.columns])} FROM {table.rows}) TO STDOUT"
        rows.transfer(functools.partial(self._origin.copy, read), self._destination, 'COPY pg_temp.incoming FROM STDIN')
        numbered = 'SELECT *, row_number() OVER (PARTITION BY digest) AS duplicate FROM'
        self._destination.run(f"""
            CREATE TEMP TABLE difference AS SELECT part, removed, added
            FROM ({numbered} (SELECT tableoid AS part, ctid AS removed, {digest} AS digest FROM {table.rows}) t) present
            FULL JOIN ({numbered} (SELECT ctid AS added, digest FROM pg_temp.incoming) t) wanted USING (digest, duplicate)
            WHERE removed IS NULL OR added IS NULL;
            ANALYZE pg_temp.difference""")
        previous = self._destination.adopt(self._defaults)
        self._destination.run(f"""
            DELETE FROM {table.target} WHERE (tableoid, ctid) IN (SELECT part, removed FROM pg_temp.difference);
            INSERT INTO {table.with_columns} OVERRIDING SYSTEM VALUE
            SELECT {', '.join(fields)} FROM pg_temp.incoming WHERE ctid IN (SELECT added FROM pg_temp.difference);
            DROP TABLE pg_temp.incoming, pg_temp.difference""")
        self._destination.adopt(previous)

    def _create_object(self, oid: int, owner: str, comment: str | None, grants: list[Any]) -> None:
        """The source may lack the manifest's roles."""
        name = f'LARGE OBJECT {oid}'
        self._destination.run(';'.join([
            f'SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE oid = {oid}', f'SELECT lo_create({oid})',
            f"ALTER {name} OWNER TO {quote(owner) if owner in self._roles else 'CURRENT_USER'}",
            f'COMMENT ON {name} IS {self._destination.literal(comment)}',
            *(fence.grant(privilege, name, role, grantable) for privilege, role, grantable in grants if role in self._roles),
        ]))

    def _fill_object(self, oid: int) -> None:
        self._destination.run('SELECT lo_truncate(lo_open(%s, %s), 0)', oid, INV_WRITE)
        offset = 0
        while data := self._origin.value('SELECT lo_get(%s, %s, %s)', oid, offset, CHUNK):
            self._destination.run('SELECT lo_put(%s, %s, %s)', oid, offset, data)
            offset += len(data)
