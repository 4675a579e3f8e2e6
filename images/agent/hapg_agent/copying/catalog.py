"""Reads the tables of a database."""
import dataclasses

from hapg_agent.common.session import Session
from hapg_agent.common.sql import quote

SCHEMAS = "SELECT oid FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'"


def not_of_extension(catalog: str, oid: str) -> str:
    return f"NOT EXISTS (SELECT FROM pg_depend WHERE classid = '{catalog}'::regclass AND objid = {oid} AND deptype = 'e')"


# The relations whose contents pg_dump copies. Of an extension, those are only the rows that it declares as configuration.
RELATIONS = f"""
    SELECT c.*, nspname, config.condition FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    LEFT JOIN (SELECT unnest(extconfig) AS relation, unnest(extcondition) AS condition FROM pg_extension) config ON relation = c.oid
    WHERE relation IS NOT NULL OR (relnamespace IN ({SCHEMAS}) AND {not_of_extension('pg_class', 'c.oid')})"""

# Ordered so that each view comes after the views that it reads.
MATERIALIZED_VIEWS = f"""
    WITH RECURSIVE reads (root, relation) AS (
        SELECT oid, oid FROM ({RELATIONS}) c WHERE relkind = 'm' AND relispopulated
        UNION SELECT root, refobjid FROM reads JOIN pg_rewrite r ON ev_class = relation
        JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = r.oid AND refclassid = 'pg_class'::regclass
    ) SELECT root::regclass::text FROM reads GROUP BY root ORDER BY count(*)"""


@dataclasses.dataclass(frozen=True)
class Table:
    """All names are quoted."""
    oid: int
    name: str
    size: int
    # Without generated columns.
    columns: list[str]
    # Only the stored ones.
    generated: list[str]
    # The type of each column. A domain is replaced with its base type.
    types: dict[str, str]
    # The equality operator of each column of the key.
    key: dict[str, str]
    # If false, logical replication cannot carry the table, and the cutover copies it again.
    streamed: bool
    lacks_identity: bool
    has_fixed_column: bool
    # Whether every version has the same binary format for all column types.
    binary: bool
    condition: str
    # The partitioned table through which rows are read and written, if they belong to other partitions on another server.
    root: str | None

    @property
    def target(self) -> str:
        return self.root or f'ONLY {self.name}'

    @property
    def rows(self) -> str:
        return f'{self.target} {self.condition}'

    @property
    def with_columns(self) -> str:
        return f"{self.name} ({', '.join(self.columns)})" if self.columns else self.name


def tables(session: Session, relkind: str = 'r', relations: str = RELATIONS) -> list[Table]:
    rows = session.run(f"""
        WITH RECURSIVE domains (id, base) AS (
            SELECT oid, typbasetype FROM pg_type WHERE typtype = 'd'
            UNION ALL SELECT id, typbasetype FROM domains JOIN pg_type ON oid = base WHERE typtype = 'd'
        ), bases AS MATERIALIZED (SELECT id, base FROM domains JOIN pg_type ON oid = base WHERE typtype <> 'd'), roots AS (
            -- The hash of an enum value depends on its OID.
            SELECT DISTINCT pg_partition_root(partrelid) AS root FROM pg_partitioned_table JOIN pg_opclass o ON o.oid = ANY (partclass)
            WHERE partstrat = 'h' AND opcintype = 'anyenum'::regtype)
        SELECT c.oid, nspname, relname, pg_table_size(c.oid), relpersistence = 'p', relreplident, condition, root::text, a.*, k.*
        FROM ({relations}) c LEFT JOIN roots ON root = pg_partition_root(c.oid), LATERAL (
            SELECT array_agg(ARRAY[attname::text, attgenerated::text, format_type(coalesce(base, atttypid), -1)] ORDER BY attnum),
                bool_or(attidentity = 'a'),
                bool_and(atttypid = ANY ('{{bool,int2,int4,int8,float4,float8,numeric,text,varchar,bpchar,bytea,uuid,json,jsonb,
                    date,time,timestamp,timestamptz}}'::regtype[]))
            FROM pg_attribute LEFT JOIN bases ON id = atttypid WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
        ) a, LATERAL (
            SELECT array_agg(ARRAY[attname::text, format('OPERATOR(%s.%s)', oprnamespace::regnamespace, oprname)]),
                bool_or(root IS DISTINCT FROM (SELECT indrelid FROM pg_index WHERE indexrelid = pg_partition_root(i.indexrelid)))
            FROM pg_index i, unnest(indkey::int2[], indclass::oid[]) AS part (number, class), pg_attribute, pg_opclass o, pg_amop,
                pg_operator p
            WHERE indrelid = c.oid AND indimmediate AND indisvalid AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
                AND attrelid = c.oid AND attnum = number AND o.oid = class AND amopfamily = opcfamily
                AND amoplefttype = opcintype AND amoprighttype = opcintype AND p.oid = amopopr
                AND CASE WHEN amopmethod = (SELECT oid FROM pg_am WHERE amname = 'btree') THEN amopstrategy = 3 ELSE oprname = '=' END
        ) k
        WHERE relkind = '{relkind}' AND relispopulated ORDER BY 4 DESC""")
    found = []
    for oid, schema, name, size, logged, identity, condition, root, attributes, fixed, binary, parts, has_local_key in rows:
        columns, generated = ([quote(column) for column, kind, _ in attributes or [] if kind == wanted] for wanted in ('', 's'))
        types = {quote(column): base for column, _, base in attributes or []}
        key = {quote(column): equals for column, equals in parts or []}
        by_key = bool(key) and identity in 'di'
        # PostgreSQL does not send generated columns, and version 18 rejects updates if the replica identity contains one.
        identifiable = len(types) == len(columns) or (by_key and key.keys() <= set(columns))
        streamed = logged and condition is None and bool(columns) and identifiable and not (root and has_local_key)
        lacks_identity = streamed and not by_key and identity != 'f'
        found.append(Table(
            oid, f'{quote(schema)}.{quote(name)}', size or 0, columns, generated, types, key, streamed, lacks_identity, fixed, binary,
            condition or '', root,
        ))
    omitted = {table.root for table in found if table.root and not table.streamed}
    return [dataclasses.replace(table, streamed=False, lacks_identity=False) if table.root in omitted else table for table in found]
