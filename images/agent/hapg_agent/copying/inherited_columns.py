"""Removes the defaults and NOT NULL constraints that a table inherits when it is created from a dump, but that the original lacks."""
from hapg_agent.common.session import Session
from hapg_agent.common.sql import quote

# The schema, the table, the column, the property, and whether the column has it. Since version 18, a table cannot drop an inherited
# NOT NULL constraint. A partition never can.
PROPERTIES = """
    SELECT nspname, relname, attname, property, is_set
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid,
        LATERAL (VALUES ('DEFAULT', atthasdef), ('NOT NULL', attnotnull)) p (property, is_set)
    WHERE attinhcount > 0 AND attnum > 0 AND NOT attisdropped AND CASE property WHEN 'DEFAULT' THEN attgenerated = ''
        ELSE NOT relispartition AND current_setting('server_version_num')::int < 180000 END"""


def trim(original: Session, copy: Session) -> None:
    absent = set(original.run(f'{PROPERTIES} AND NOT is_set'))
    copy.run_all([
        f'ALTER TABLE ONLY {quote(schema)}.{quote(table)} ALTER {quote(column)} DROP {name}'
        for schema, table, column, name, _ in copy.run(f'{PROPERTIES} AND is_set') if (schema, table, column, name, False) in absent
    ])
