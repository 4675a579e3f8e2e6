"""Compares the objects of two databases. It reads only catalogs, so it runs none of their code."""
import collections
import dataclasses
import json
import re
from collections.abc import Collection, Iterator
from typing import Any, NamedTuple

from hapg_agent.common.session import Session
from hapg_agent.common.system import in_parallel
from hapg_agent.copying import definitions
from hapg_agent.copying.definitions import Kind

CATALOGS = frozenset(kind.catalog for kind in definitions.KINDS)
# Printing a view locks its tables until the end of the statement.
BATCH = 200
# Parsing a printed expression can move casts and parentheses, and add aliases.
NOTATION = re.compile(r"""
    ('[^']*'|"[^"]*")
    | ::(?:"[^"]*"|[\w.])+(?:\ varying|\ precision|\ with(?:out)?\ time\ zone|\([\d,]+\)|\[\])*
    | \ AS\ (?:(?:"[^"]*")+|[a-z_]\w*) | [()\s]""", re.VERBOSE)
# These properties are long, or may contain a secret.
UNSHOWN = {'definition', 'comment', 'prosrc', 'proconfig', 'settings', 'umoptions', 'srvoptions', 'fdwoptions', 'ftoptions', 'tgargs'}


class Found(NamedTuple):
    name: str
    # The OIDs of the object's catalog, of the object, and of its relation.
    catalog: int
    oid: int
    relation: int
    extension: str | None
    values: str


@dataclasses.dataclass
class Mismatch:
    # In the original, unless only the copy has it.
    subject: Found
    # The original's and the copy's value of each property that differs.
    properties: dict[str, tuple[Any, Any]] = dataclasses.field(default_factory=dict)
    is_extra: bool = False

    @property
    def text(self) -> str:
        if not self.properties:
            return 'exists only in the copy' if self.is_extra else 'is missing'
        return 'differs in ' + '; '.join(name + ('' if name in UNSHOWN else contrast(*values)) for name, values in self.properties.items())


def contrast(original: Any, copy: Any) -> str:
    if isinstance(original, list) and isinstance(copy, list):
        first, second = collections.Counter(original), collections.Counter(copy)
        parts = (original, copy) if first == second else (first - second, second - first)
        original, copy = (', '.join(map(str, part)) or 'none' for part in parts)
    return f' (original: {original}; copy: {copy})'


def read(session: Session, kind: Kind, expressions: Collection[str]) -> Iterator[Found]:
    catalog = f"'{kind.extends or kind.catalog}'::regclass::oid"
    first = 0 if kind.includes_built_in else 16384
    ids = session.column(f'SELECT DISTINCT {kind.id}::oid FROM {kind.catalog} o WHERE {kind.id}::oid >= {first} ORDER BY 1')
    for start in range(0, len(ids), BATCH):
        for row in session.run(f"""
            SELECT i.type || ' ' || i.identity, {catalog}, {kind.id}::oid, {kind.relation}::oid, (
                SELECT min(extname::text) FROM (VALUES ({catalog}, {kind.id}::oid), ('pg_class'::regclass, {kind.relation})) v (class, id)
                JOIN pg_depend ON (classid, objid, deptype) = (class, id, 'e') JOIN pg_extension e ON e.oid = refobjid
            ), json_build_array({', '.join(expressions)})::text
            FROM (
                SELECT tableoid, * FROM {kind.catalog} o
                WHERE {kind.id}::oid BETWEEN '{ids[start]}' AND '{ids[start:start + BATCH][-1]}' AND {kind.condition}
                    AND (SELECT relpersistence FROM pg_class c WHERE c.oid = {kind.relation}) IS DISTINCT FROM 't' OFFSET 0
            ) o, pg_identify_object({catalog}, {kind.id}, {kind.column}) i
            WHERE coalesce(i.schema, '') !~ '^pg_(toast|temp)' AND i.identity IS NOT NULL"""):
            yield Found(*row)


def compare(original: Session, copy: Session, catalogs: Collection[str], ignored: Collection[str] = ()) -> Iterator[Mismatch]:
    """Omits the ignored properties, and the parts of a missing relation."""
    missing: set[int] = set()
    for kind in definitions.KINDS:
        if kind.catalog not in catalogs or not (properties := definitions.properties(kind, original, copy)):
            continue
        for mismatch in compare_kind(original, copy, kind, {name: text for name, text in properties.items() if name not in ignored}):
            subject = mismatch.subject
            if mismatch.properties or mismatch.is_extra or not {subject.oid, subject.relation} & missing:
                yield mismatch
                if kind.catalog == 'pg_class' and not (mismatch.properties or mismatch.is_extra):
                    missing.add(subject.oid)


def compare_kind(original: Session, copy: Session, kind: Kind, properties: dict[str, str]) -> Iterator[Mismatch]:
    def plain(value: object) -> str:
        """A new keyword, such as json, changes how a major version quotes and qualifies names."""
        return str(value) if original.major_version == copy.major_version else re.sub(r'pg_catalog\.|"', '', str(value))

    expected, actual = in_parallel(
        lambda session: {plain(found.name): found for found in read(session, kind, properties.values())}, [original, copy])
    for name, found in expected.items():
        if (other := actual.pop(name, None)) is None:
            yield Mismatch(found)
        elif found.values != other.values:
            pairs = dict(zip(properties, zip(json.loads(found.values), json.loads(other.values))))
            if len({NOTATION.sub(r'\1', text or '') for text in pairs['definition']}) == 1:
                del pairs['definition']
            if different := {key: pair for key, pair in pairs.items() if plain(pair[0]) != plain(pair[1])}:
                yield Mismatch(found, different)
    yield from (Mismatch(found, is_extra=True) for found in actual.values())
