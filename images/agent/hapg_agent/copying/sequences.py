"""Reads and sets sequences in batches, because each one takes a lock."""
from hapg_agent.common.session import Session
from hapg_agent.copying.catalog import RELATIONS

# The name, last_value and is_called.
Position = tuple[str, int, bool]


def names(session: Session) -> list[str]:
    return session.column(f"SELECT format('%I.%I', nspname, relname) FROM ({RELATIONS}) c WHERE relkind = 'S'")


def read(session: Session, selected: list[str]) -> set[Position]:
    positions = set()
    for start in range(0, len(selected), 50):
        queries = (f'SELECT {session.literal(name)}, last_value, is_called FROM {name}' for name in selected[start:start + 50])
        with session.savepoint():
            positions.update(session.run(' UNION ALL '.join(queries)))
    return positions


def write(session: Session, positions: list[Position]) -> None:
    for start in range(0, len(positions), 1000):
        session.run(
            'SELECT setval(name::regclass, value, called) FROM unnest(%s, %s::bigint[], %s) AS s (name, value, called)',
            *map(list, zip(*positions[start:start + 1000])),
        )
