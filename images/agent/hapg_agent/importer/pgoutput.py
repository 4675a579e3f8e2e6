"""Translates version 1 of PostgreSQL's logical replication protocol into SQL. Values stay in the text form that the server sent."""
import struct

from hapg_agent.common.sql import quote
from hapg_agent.common.system import Failure
from hapg_agent.copying.catalog import Table
from hapg_agent.importer.publisher import HEARTBEAT
from hapg_agent.importer.settings import Gap

NULL = b'NULL'
# SQL literals by quoted column name. An unchanged TOAST value is not sent, so its column is absent.
Row = dict[bytes, bytes]
# The OIDs of bigint, smallint, integer, text, varchar, date, timestamp, timestamptz and uuid.
INDEXABLE = (20, 21, 23, 25, 1043, 1082, 1114, 1184, 2950)


class Relation:
    def __init__(self, table: Table, types: dict[bytes, int], codec: str, printer: bytes) -> None:
        self.table, self.printer = table, printer
        self.target = table.target.encode(codec)
        self.columns = list(types)
        self.indexable = [name for name, oid in types.items() if oid in INDEXABLE]
        self.key, self.types = ({name.encode(codec): text.encode(codec) for name, text in d.items()} for d in (table.key, table.types))
        self.insert = b'INSERT INTO %b (%b) OVERRIDING SYSTEM VALUE ' % ((table.root or table.name).encode(codec), b','.join(types))

    def matching(self, row: Row) -> bytes:
        if self.key:
            return b' AND '.join(
                b'%b::%b %b %b::%b' % (name, self.types[name], equals, row[name], self.types[name]) for name, equals in self.key.items()
            )
        # Only one duplicate matches.
        tests = b' AND '.join(self._same(name, value) for name, value in row.items())
        place = b'tableoid, ctid' if self.table.root else b'ctid'
        return b'(%b) = (SELECT %b FROM %b WHERE %b LIMIT 1)' % (place, place, self.target, tests)

    def _same(self, name: bytes, value: bytes) -> bytes:
        """Text is compared because some types have no equality, and others call different values equal."""
        if value is NULL:
            return b'num_nulls(%b) = 1' % name
        present = b'%b = %b' % (name, value) if name in self.indexable else b'num_nulls(%b) = 0' % name
        return b'%b AND %b(%b) COLLATE "C" = (SELECT %b(%b::%b))' % (present, self.printer, name, self.printer, value, self.types[name])

    def delete(self, old: Row) -> bytes:
        return b'DELETE FROM %b WHERE %b' % (self.target, self.matching(old))

    def update(self, old: Row, new: Row) -> bytes:
        # UPDATE cannot set a column that is GENERATED ALWAYS AS IDENTITY.
        if self.table.has_fixed_column:
            values = b','.join(new.get(name, name) for name in self.columns)
            return b'WITH deleted AS (%b RETURNING *) %b SELECT %b FROM deleted' % (self.delete(old), self.insert, values)
        assignments = b','.join(b'%b=%b' % (name, new.get(name, name)) for name in self.columns)
        return b'UPDATE %b SET %b WHERE %b' % (self.target, assignments, self.matching(old))


def read_row(message: bytes, at: int, columns: list[bytes]) -> tuple[Row, int]:
    """Reads a tuple from its tag byte. Returns it and the offset after it."""
    row = {}
    at += 3
    for column in columns:
        kind = message[at:at + 1]
        at += 1
        if kind == b't':
            end = at + 4 + int.from_bytes(message[at:at + 4], 'big')
            row[column] = b"'%b'" % message[at + 4:end].replace(b"'", b"''")
            at = end
        elif kind == b'n':
            row[column] = NULL
    return row, at


class Translator:
    def __init__(self, tables: list[Table], codec: str, beat: int, printer: bytes, truncated: set[str]) -> None:
        """The printer is an SQL function that returns the exact text of a value. The names of truncated tables are added to the set."""
        self.beat, self._printer, self._truncated = beat, printer, truncated
        self.touched: set[Relation] = set()
        self.statements = bytearray()
        self._tables = {table.name: table for table in tables}
        self._codec = codec
        self._relations: dict[bytes, Relation] = {}
        self._heartbeat = b''
        self._inserting: Relation | None = None

    def take(self) -> bytes:
        text, self.statements, self._inserting = bytes(self.statements), bytearray(), None
        return text

    def read(self, message: bytes) -> None:
        kind, oid = message[:1], message[1:5]
        if kind == b'R':
            self._define(oid, message[5:])
        elif kind == b'T':
            self._truncate([self._relations[message[at:at + 4]] for at in range(6, len(message), 4)])
        elif kind == b'U' and oid == self._heartbeat:
            self.beat += 1
            if read_row(message, 5, [b'id', b'beat'])[0][b'beat'] != b"'%d'" % self.beat:
                raise Gap('the replication slot skipped changes, which happens if a failover recreates it')
        elif kind in b'IUD':
            self._change(kind, self._relations[oid], message)

    def _truncate(self, relations: list[Relation]) -> None:
        names = {relation.table.name for relation in relations}
        for root in {relation.table.root for relation in relations} - {None}:
            if any(table.root == root and table.name not in names for table in self._tables.values()):
                raise Gap(f'a partition of {root} was truncated, and its rows are in other partitions of the copy')
        self.touched.update(relations)
        for relation in relations:
            # TRUNCATE would fail if a table that is not replicated refers to this one.
            self._add(b'DELETE FROM ' + relation.target)
            self._truncated.add(relation.table.root or relation.table.name)

    def _change(self, kind: bytes, relation: Relation, message: bytes) -> None:
        self.touched.add(relation)
        row, end = read_row(message, 5, relation.columns)
        if kind == b'D':
            self._add(relation.delete(row))
        elif kind == b'U':
            self._add(relation.update(row, read_row(message, end, relation.columns)[0] if end < len(message) else row))
        else:
            self.statements += b',' if relation is self._inserting else b';%bVALUES' % relation.insert
            self.statements += b'(%b)' % b','.join(row.values())
            self._inserting = relation

    def _add(self, statement: bytes) -> None:
        self.statements += b';' + statement
        self._inserting = None

    def _define(self, oid: bytes, body: bytes) -> None:
        schema, relation, rest = body.split(b'\0', 2)
        name = f'{quote(schema.decode(self._codec))}.{quote(relation.decode(self._codec))}'
        types, at = {}, 3
        for _ in range(struct.unpack_from('!h', rest, 1)[0]):
            end = rest.index(b'\0', at + 1)
            types[quote(rest[at + 1:end].decode(self._codec)).encode(self._codec)] = struct.unpack_from('!I', rest, end + 1)[0]
            at = end + 9
        if name == HEARTBEAT:
            self._heartbeat = oid
        elif name in self._tables:
            self._relations[oid] = Relation(self._tables[name], types, self._codec, self._printer)
        else:
            raise Failure(f'the table {name} was renamed or dropped')
