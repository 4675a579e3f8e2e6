"""Finds the differences from the original that a comparison with the recovered database cannot show."""
from hapg_agent.common.session import Session
from hapg_agent.copying.catalog import RELATIONS
from hapg_agent.database.catalog_flags import without_expressions
from hapg_agent.database.differences import Differences
from hapg_agent.database.source import THIS

# The subject, the text, the SQL, and whether it is only a warning.
OMISSIONS = f"""
    SELECT format('subscription %I', subname), 'is not restored', NULL, true FROM pg_subscription WHERE subdbid = {THIS}
    UNION ALL SELECT 'table ' || oid::regclass, 'is empty, because backups omit the rows of unlogged tables', NULL, true FROM pg_class
    WHERE relpersistence = 'u' AND relkind = 'r'
    UNION ALL SELECT 'index ' || indexrelid::regclass, 'is not restored, because it was invalid', pg_get_indexdef(indexrelid), true
    FROM pg_index JOIN pg_class ON oid = indexrelid WHERE NOT indisvalid AND relkind = 'i'
    UNION ALL SELECT 'sequence ' || s.oid::regclass, 'starts again, because backups omit the values of unlogged sequences',
        CASE WHEN atttypid = ANY ('{{int2,int4,int8}}'::regtype[]) THEN format('SELECT setval(%L, %s(%I)) FROM %s;',
            s.oid::regclass, CASE WHEN seqincrement > 0 THEN 'max' ELSE 'min' END, attname, attrelid::regclass) END, attname IS NULL
    FROM pg_class s JOIN pg_sequence ON seqrelid = s.oid LEFT JOIN LATERAL (
        SELECT refobjid, refobjsubid FROM pg_depend WHERE (classid, objid) = (s.tableoid, s.oid) AND refobjsubid > 0
        UNION SELECT adrelid, adnum FROM pg_depend JOIN pg_attrdef a ON (a.tableoid, a.oid) = (classid, objid)
        WHERE (refclassid, refobjid) = (s.tableoid, s.oid)
    ) used (relation, number) ON true
    LEFT JOIN pg_attribute ON (attrelid, attnum) = (relation, number) LEFT JOIN pg_class t ON t.oid = relation
    WHERE s.relpersistence = 'u' AND coalesce(t.relpersistence, 'p') = 'p'"""
OID_COLUMNS = f"""
    SELECT attrelid::regclass::text, quote_ident(attname), typcategory = 'A'
    FROM ({RELATIONS}) c JOIN pg_attribute ON attrelid = c.oid JOIN pg_type t ON t.oid = atttypid
    WHERE relkind = 'r' AND attnum > 0 AND attgenerated <> 'v' AND 'oid'::regtype IN (t.oid, typbasetype, typelem)"""
RENUMBERED = 'SELECT objid FROM pg_depend WHERE objid >= 16384 UNION SELECT refobjid FROM pg_depend WHERE refobjid >= 16384'


def report(source: Session, differences: Differences) -> None:
    for subject, text, sql, is_warning in source.run(OMISSIONS):
        differences.add(subject, text, None, sql, is_warning)
    for table, column, is_array in source.run(OID_COLUMNS):
        with without_expressions(source, table):
            values = f"SELECT {'unnest' * is_array}({column}) FROM ONLY {table}"
            if source.run(f'SELECT 1 FROM ({values}) v (id) WHERE id IN ({RENUMBERED}) LIMIT 1'):
                text = 'contains OIDs of tables or other objects, which have new OIDs in the copy'
                differences.add(f'table column {table}.{column}', text, is_warning=True)
