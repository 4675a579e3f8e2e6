"""Checksums of rows. They do not depend on the order of the rows, or on the partition that contains a row."""
from typing import NamedTuple

from hapg_agent.common.session import Session
from hapg_agent.copying.catalog import Table


class Checksum(NamedTuple):
    rows: int
    copied: int
    # Of the rows with their stored generated columns, if there are any.
    generated: int


def text_of(columns: list[str]) -> str:
    """format() calls only output functions, whereas a cast could run a function of the table's owner."""
    return f"""format('%s', ROW({', '.join(columns)})) COLLATE "C" """


def read(session: Session, table: Table) -> Checksum:
    return of(session, table.rows, table.columns, table.generated)


def of(session: Session, rows: str, columns: list[str], generated: list[str]) -> Checksum:
    copied = f'hashtextextended({text_of(columns)}, 0)'
    complete = f'hashtextextended({text_of(generated)}, {copied})' if generated else '0'
    with session.savepoint():
        count, *sums = session.run(f'SELECT count(*), sum({copied}), sum({complete}) FROM {rows}')[0]
    return Checksum(count, *(int(value or 0) for value in sums))


def normalized(session: Session, table: Table, columns: list[str], cluster: Session) -> int:
    """A slow checksum of the text as the cluster prints it. Some types print differently in another version, or after each restore."""
    total = 0
    with session.savepoint(), cluster.savepoint():
        cluster.run(f"CREATE TYPE pg_temp.parsed AS ({', '.join(f'{column} {table.types[column]}' for column in columns)})")
        session.run(f'DECLARE texts NO SCROLL CURSOR FOR SELECT {text_of(columns)} FROM {table.rows}')
        while texts := session.column('FETCH 200 FROM texts'):
            total += cluster.value("""
                WITH RECURSIVE forms (before, after, step) AS (
                    SELECT '', unnest(%s), 0
                    UNION ALL SELECT after, concat(after::pg_temp.parsed), step + 1 FROM forms WHERE before <> after AND step < 100)
                SELECT sum(hashtextextended(after COLLATE "C", 0)) FROM forms WHERE before = after OR step = 100""", texts)
    return total
