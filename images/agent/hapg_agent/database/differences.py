"""The list of differences between the copy and the original."""
from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import Json
from hapg_agent.copying.comparison import Mismatch
from hapg_agent.database.script import Address, Entry
from hapg_agent.database.source import readable

# A difference in only these properties is a warning.
MINOR = {
    'owner', 'privileges', 'comment', 'convalidated', 'extversion', 'reltablespace', 'attstorage', 'attcompression', 'attstattarget',
    'attoptions', 'stxstattarget', 'indisclustered', 'procost', 'prorows',
}
# The foreign keys that partitions derive from a constraint.
DERIVED = """
    WITH RECURSIVE keys (class, id) AS (
        SELECT %s::oid, %s::oid UNION SELECT k.tableoid, oid FROM keys JOIN pg_constraint k ON (k.tableoid, conparentid) = (class, id)
        WHERE contype = 'f'
    ) TABLE keys"""


class Differences:
    def __init__(self, source: Session, entries: list[Entry]) -> None:
        self._source = source
        self._statements = {entry.key: entry.shown for entry in entries}
        self._items: list[Json] = []
        self._explained: set[Address] = set()
        # The extensions that have another version in the copy.
        self.updated: set[str] = set()

    def add(self, subject: str, text: str, error: Error | None = None, sql: str | None = None, is_warning: bool = False) -> None:
        # The details of an error may contain row data.
        message = error and (error.diag.message_primary or str(error))[:1500]
        self._items.append({'subject': subject, 'text': text, 'error': message, 'sql': sql, 'is_warning': is_warning})

    def name(self, address: Address) -> str:
        return self._source.value("SELECT type || ' ' || identity FROM pg_identify_object(%s, %s, 0)", *address)

    def failed(self, entry: Entry, error: Error) -> None:
        self._explain(entry.key)
        subject = self.name(entry.key) if all(entry.key) else entry.title
        self.add(subject, 'could not be restored', error, entry.shown, entry.starts('COMMENT'))

    def not_valid(self, constraint: Address, error: Error, sql: str) -> None:
        self._explain(constraint)
        self.add(self.name(constraint), 'is NOT VALID', error, sql, True)

    def mismatched(self, mismatch: Mismatch) -> None:
        subject = mismatch.subject
        key = subject.catalog, subject.oid
        if key in self._explained and not mismatch.is_extra and mismatch.properties.keys() <= MINOR:
            return
        if mismatch.properties:
            is_warning = mismatch.properties.keys() <= MINOR or subject.extension in self.updated
        else:
            is_warning = subject.extension is not None
        text = mismatch.text + (f' (it belongs to the extension {subject.extension})' if subject.extension else '')
        self.add(subject.name, text, None, None if mismatch.is_extra or is_warning else self._statements.get(key), is_warning)

    def result(self) -> list[Json]:
        return [
            {key: readable(self._source, value) if isinstance(value, str) else value for key, value in item.items()}
            for item in sorted(self._items, key=lambda item: item['is_warning'])
        ]

    def _explain(self, address: Address) -> None:
        self._explained.update(self._source.run(DERIVED, *address))
