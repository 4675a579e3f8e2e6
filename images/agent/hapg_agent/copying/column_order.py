"""Keeps the column order of inheriting tables.

A table that is created from a dump has the columns of its parents first. If the original has another order, the table temporarily gets
another first parent, which has all columns in that order. The table still inherits its defaults and constraints from its real parents.
"""
import re
import secrets

from hapg_agent.common.session import Session
from hapg_agent.common.sql import quote
from hapg_agent.copying.lexer import mask

# The columns of each table that a dump would reorder. If a column is inherited, "model" is the column of the first parent that has it.
COLUMNS = """
    WITH columns AS (
        SELECT a.attrelid AS child, a.attnum AS position, inhseqno IS NOT NULL AS is_inherited,
            coalesce(p.attrelid, a.attrelid) AS model, coalesce(p.attnum, a.attnum) AS number,
            rank() OVER (PARTITION BY a.attrelid ORDER BY a.attnum)
                <> rank() OVER (PARTITION BY a.attrelid ORDER BY inhseqno, p.attnum, a.attnum) AS moves
        FROM pg_attribute a LEFT JOIN LATERAL (
            SELECT inhseqno, attrelid, attnum FROM pg_inherits JOIN pg_attribute ON attrelid = inhparent
            WHERE inhrelid = a.attrelid AND attname = a.attname ORDER BY inhseqno LIMIT 1) p ON true
        WHERE a.attnum > 0 AND NOT a.attisdropped
            AND a.attrelid IN (SELECT oid FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE NOT relispartition))
    SELECT nspname, relname, attname, format_type(atttypid, atttypmod), (
            SELECT format('%s.%I', collnamespace::regnamespace, collname) FROM pg_collation WHERE oid = attcollation
        ), is_inherited, attgenerated, CASE WHEN attgenerated <> '' THEN pg_get_expr(adbin, adrelid) END, nullif(attstorage, typstorage)
    FROM columns JOIN pg_class c ON c.oid = child JOIN pg_namespace n ON n.oid = relnamespace
    JOIN pg_attribute ON (attrelid, attnum) = (model, number) JOIN pg_type t ON t.oid = atttypid
    LEFT JOIN pg_attrdef ON (adrelid, adnum) = (model, number)
    WHERE child IN (SELECT child FROM columns WHERE moves) ORDER BY child, position"""
STORAGE = {'p': 'PLAIN', 'e': 'EXTERNAL', 'm': 'MAIN', 'x': 'EXTENDED'}
GENERATION = {'s': 'STORED', 'v': 'VIRTUAL'}
CHILD = re.compile(r'^CREATE (?:UNLOGGED |FOREIGN )?TABLE (\S+) \([^;]*\nINHERITS \(([^;]*;)', re.MULTILINE)
IDENTIFIER = re.compile(r'("(?:[^"]|"")*")|(\w+)')


class ColumnOrder:
    def __init__(self, original: Session, version: int) -> None:
        """version is that of the server which creates the tables."""
        # For each table: the name of its temporary parent, the definitions of the columns, and their storage modes.
        self._parents: dict[str, tuple[str, list[str], list[str]]] = {}
        for schema, table, name, kind, collation, is_inherited, generation, expression, storage in original.run(COLUMNS):
            parent = f'{quote(schema)}.hapostgres_columns_{secrets.token_hex(8)}'
            parent, columns, modes = self._parents.setdefault(f'{quote(schema)}.{quote(table)}', (parent, [], []))
            # Parents must agree on both properties. Before version 16, a table cannot repeat the generation expression of a parent.
            is_generated = bool(expression) and (is_inherited or version >= 16)
            columns.append(
                f'{quote(name)} {kind}' + f' COLLATE {collation}' * bool(collation)
                + f' GENERATED ALWAYS AS ({expression}) {GENERATION.get(generation)}' * is_generated)
            if storage and is_inherited:
                modes.append(f'ALTER TABLE {parent} ALTER {quote(name)} SET STORAGE {STORAGE[storage]};\n')

    def keep(self, script: str) -> str:
        """Returns the script of pg_dump with the additional statements."""
        parts, start = [], 0
        for match in CHILD.finditer(mask(script)) if self._parents else []:
            table = IDENTIFIER.sub(lambda part: part[1] or quote(part[2]), script[match.start(1):match.end(1)])
            if table in self._parents:
                parent, columns, modes = self._parents[table]
                parts += [
                    script[start:match.start()], f"CREATE TABLE {parent} ({', '.join(columns)});\n", *modes,
                    script[match.start():match.start(2)], f'{parent}, ', script[match.start(2):match.end()],
                    f'\nALTER TABLE {table} NO INHERIT {parent};\nDROP TABLE {parent};',
                ]
                start = match.end()
        return ''.join(parts) + script[start:]
