"""The contents of a database that an import copies. The import's own schema is not among them."""
import dataclasses

from hapg_agent.common.session import Session
from hapg_agent.copying import catalog
from hapg_agent.copying.catalog import Table, not_of_extension
from hapg_agent.importer.settings import NAME

SCHEMAS = f"{catalog.SCHEMAS} AND nspname <> '{NAME}'"
RELATIONS = f"SELECT * FROM ({catalog.RELATIONS}) c WHERE nspname <> '{NAME}'"


def tables(session: Session) -> list[Table]:
    return catalog.tables(session, relations=RELATIONS)


def whole(found: list[Table]) -> list[Table]:
    """Replaces the partitions that have a root with one entry for that root."""
    return list({table.target: dataclasses.replace(table, name=table.root or table.name) for table in found}.values())


def contents(session: Session) -> list[str]:
    """The objects and rows that a deployment has not created."""
    of_extensions = session.run(f"SELECT oid::regclass::text, condition FROM ({RELATIONS}) c WHERE relkind = 'r' AND condition IS NOT NULL")
    filled = [name for name, condition in of_extensions if session.value(f'SELECT EXISTS (SELECT FROM ONLY {name} {condition})')]
    return filled + session.column(f"""
        SELECT oid::regclass::text FROM pg_class c
        WHERE relnamespace IN ({SCHEMAS}) AND relkind NOT IN ('i', 'I', 'c') AND {not_of_extension('pg_class', 'c.oid')}
            AND relnamespace::regnamespace::text <> 'hapostgres'
        UNION ALL SELECT oid::regprocedure::text FROM pg_proc p
        WHERE pronamespace IN ({SCHEMAS}) AND {not_of_extension('pg_proc', 'p.oid')} AND pronamespace::regnamespace::text <> 'hapostgres'
        UNION ALL SELECT oid::regtype::text FROM pg_type t
        WHERE typnamespace IN ({SCHEMAS}) AND {not_of_extension('pg_type', 't.oid')}
            AND (typtype IN ('d', 'e', 'r') OR typrelid IN (SELECT oid FROM pg_class WHERE relkind = 'c'))
        UNION ALL SELECT 'large objects' WHERE EXISTS (SELECT FROM pg_largeobject_metadata)""")
