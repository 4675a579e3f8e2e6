"""Reads the tables of a database, and a fingerprint of its schema."""
import dataclasses

from settings import NAME
from sql import Session, quote

SCHEMAS = f"SELECT oid FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname NOT IN ('information_schema', '{NAME}')"


def not_of_extension(catalog: str, oid: str) -> str:
    return f"NOT EXISTS (SELECT FROM pg_depend WHERE classid = '{catalog}'::regclass AND objid = {oid} AND deptype = 'e')"


# The relations whose contents pg_dump copies. Of an extension, those are only the rows that it declares as configuration.
RELATIONS = f"""
    SELECT c.*, nspname, config.condition FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    LEFT JOIN (SELECT unnest(extconfig) AS relation, unnest(extcondition) AS condition FROM pg_extension) config ON relation = c.oid
    WHERE relation IS NOT NULL OR (relnamespace IN ({SCHEMAS}) AND {not_of_extension('pg_class', 'c.oid')})"""


@dataclasses.dataclass(frozen=True)
class Table:
    """All names are quoted."""
    oid: int
    name: str
    size: int
    # Without generated columns.
    columns: list[str]
    # For each column of the key: its equality operator and its type.
    key: dict[str, list[str]]
    # If false, logical replication cannot carry the table, and the cutover copies it again.
    streamed: bool
    lacks_identity: bool
    has_fixed_column: bool
    # Whether every version has the same binary format for all column types.
    binary: bool
    condition: str

    @property
    def rows(self) -> str:
        return f'ONLY {self.name} {self.condition}'

    @property
    def with_columns(self) -> str:
        return f"{self.name} ({', '.join(self.columns)})" if self.columns else self.name


def tables(session: Session) -> list[Table]:
    rows = session.run(f"""
        SELECT c.oid, nspname, relname, pg_table_size(c.oid), relpersistence = 'p', relreplident, condition, a.*, k.*
        FROM ({RELATIONS}) c, LATERAL (
            SELECT array_agg(attname::text ORDER BY attnum) FILTER (WHERE attgenerated = ''),
                bool_or(attgenerated <> ''), bool_or(attidentity = 'a'),
                bool_and(atttypid = ANY ('{{bool,int2,int4,int8,float4,float8,numeric,text,varchar,bpchar,bytea,uuid,json,jsonb,
                    date,time,timestamp,timestamptz}}'::regtype[]))
            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
        ) a, LATERAL (
            SELECT array_agg(ARRAY[attname::text, format('OPERATOR(%s.%s)', oprnamespace::regnamespace, oprname),
                format_type(atttypid, -1)])
            FROM pg_index, unnest(indkey::int2[], indclass::oid[]) AS part (number, class), pg_attribute, pg_opclass o, pg_amop,
                pg_operator p
            WHERE indrelid = c.oid AND indimmediate AND indisvalid AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
                AND attrelid = c.oid AND attnum = number AND o.oid = class AND amopfamily = opcfamily
                AND amoplefttype = opcintype AND amoprighttype = opcintype AND p.oid = amopopr
                AND CASE WHEN amopmethod = (SELECT oid FROM pg_am WHERE amname = 'btree') THEN amopstrategy = 3 ELSE oprname = '=' END
        ) k
        WHERE relkind = 'r' ORDER BY 4 DESC""")
    found = []
    for oid, schema, name, size, logged, identity, condition, names, generated, fixed, binary, parts in rows:
        columns = [quote(column) for column in names or []]
        key = {quote(part[0]): part[1:] for part in parts or []}
        by_key = bool(key) and identity in 'di'
        # PostgreSQL does not send generated columns, and version 18 rejects updates if the replica identity contains one.
        identifiable = not generated or (by_key and key.keys() <= set(columns))
        streamed = logged and condition is None and bool(columns) and identifiable
        lacks_identity = streamed and not by_key and identity != 'f'
        found.append(
            Table(oid, f'{quote(schema)}.{quote(name)}', size or 0, columns, key, streamed, lacks_identity, fixed, binary, condition or '')
        )
    return found


def checksum(session: Session, table: Table) -> tuple[int, int]:
    """format() calls only output functions, whereas a cast could run a function of the table's owner."""
    row = f"""format('%s', ROW({', '.join(table.columns)})) COLLATE "C" """
    return session.run(f'SELECT count(*), sum(hashtextextended({row}, 0)) FROM {table.rows}')[0]


# For each kind of object: what changes with its definition, and where. TRUNCATE, VACUUM FULL and REINDEX change none of these.
DEFINITIONS = {
    'tables, views or sequences': (
        'oid, relname, relnamespace, relowner, relacl, relpersistence, relrowsecurity, relforcerowsecurity, reloptions, relreplident',
        'relations',
    ),
    'indexes': (
        'relname, indrelid, indisunique, indkey, indclass, indnatts, indpred IS NULL',
        'pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indisvalid AND indrelid IN (SELECT oid FROM relations)',
    ),
    'constraints': ('oid, conname, convalidated, condeferrable', 'pg_constraint WHERE connamespace IN (TABLE schemas)'),
    'schemas': ('xmin', 'pg_namespace WHERE oid IN (TABLE schemas)'),
    **{
        kind: ('xmin', f'{catalog} WHERE {column} IN (SELECT oid FROM relations)')
        for kind, catalog, column in [
            ('column defaults', 'pg_attrdef', 'adrelid'), ('triggers', 'pg_trigger', 'tgrelid'), ('policies', 'pg_policy', 'polrelid'),
            ('views or rules', 'pg_rewrite', 'ev_class'), ('partitions', 'pg_inherits', 'inhrelid'),
            ('sequence options', 'pg_sequence', 'seqrelid'), ('statistics objects', 'pg_statistic_ext', 'stxrelid'),
        ]
    },
    'columns': (
        'attrelid, attnum, attname, atttypid, atttypmod, attnotnull, attidentity, attgenerated, attcollation, attacl',
        'pg_attribute WHERE attnum > 0 AND attrelid IN (SELECT oid FROM relations)',
    ),
    'functions': ('xmin', 'pg_proc WHERE pronamespace IN (TABLE schemas)'),
    'types': ('xmin', 'pg_type WHERE typnamespace IN (TABLE schemas)'),
    **{
        kind: ('xmin', catalog)
        for kind, catalog in [
            ('enum values', 'pg_enum'), ('extensions', 'pg_extension'), ('default privileges', 'pg_default_acl'), ('casts', 'pg_cast'),
            ('operators', 'pg_operator'), ('operator classes', 'pg_opclass'), ('collations', 'pg_collation'),
            ('text search dictionaries', 'pg_ts_dict'), ('text search configurations', 'pg_ts_config_map'),
            ('event triggers', 'pg_event_trigger'), ('publications', 'pg_publication'), ('published tables', 'pg_publication_rel'),
            ('foreign servers', 'pg_foreign_server'), ('foreign tables', 'pg_foreign_table'),
        ]
    },
}


def fingerprint(session: Session) -> dict[str, str]:
    """Comparable only with an earlier fingerprint of the same database. Takes no table locks, and ignores temporary objects."""
    sums = ' UNION ALL '.join(
        f"""SELECT '{kind}', sum(hashtextextended(format('%s', ROW({columns})) COLLATE "C", 0))::text FROM {rows}"""
        for kind, (columns, rows) in DEFINITIONS.items()
    )
    relations = "SELECT * FROM pg_class WHERE relnamespace IN (TABLE schemas) AND relkind NOT IN ('i', 'I')"
    return dict(session.run(f'WITH schemas AS ({SCHEMAS}), relations AS ({relations}) {sums}'))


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
