"""Detects schema changes. A fingerprint is comparable only with another one of the same database, and takes no table locks."""
from hapg_agent.common.session import Session
from hapg_agent.importer.scope import SCHEMAS

RELATION = 'IN (SELECT oid FROM relations)'
INDEXES = f'JOIN pg_class i ON i.oid = indexrelid WHERE indisvalid AND indrelid {RELATION}'

# The catalog rows that define each kind of object. The first word is the catalog.
CATALOGS = {
    'tables, views or sequences': f'pg_class WHERE oid {RELATION}',
    'columns': f'pg_attribute WHERE attnum > 0 AND attrelid {RELATION}',
    'column defaults': f'pg_attrdef WHERE adrelid {RELATION}',
    'indexes': f'pg_index {INDEXES}',
    'triggers': f'pg_trigger WHERE tgrelid {RELATION}',
    'policies': f'pg_policy WHERE polrelid {RELATION}',
    'views or rules': f'pg_rewrite WHERE ev_class {RELATION}',
    'partitions': f'pg_inherits WHERE inhrelid {RELATION}',
    'sequence options': f'pg_sequence WHERE seqrelid {RELATION}',
    'statistics objects': f'pg_statistic_ext WHERE stxrelid {RELATION}',
    'constraints': 'pg_constraint WHERE connamespace IN (TABLE schemas)',
    'schemas': 'pg_namespace WHERE oid IN (TABLE schemas)',
    'functions': 'pg_proc WHERE pronamespace IN (TABLE schemas)',
    'types': 'pg_type WHERE typnamespace IN (TABLE schemas)',
    'enum values': 'pg_enum', 'extensions': 'pg_extension', 'default privileges': 'pg_default_acl', 'casts': 'pg_cast',
    'operators': 'pg_operator', 'operator classes': 'pg_opclass', 'collations': 'pg_collation', 'text search dictionaries': 'pg_ts_dict',
    'text search configurations': 'pg_ts_config_map', 'event triggers': 'pg_event_trigger', 'publications': 'pg_publication',
    'published tables': 'pg_publication_rel', 'foreign servers': 'pg_foreign_server', 'foreign tables': 'pg_foreign_table',
    'aggregates': 'pg_aggregate', 'languages': 'pg_language', 'foreign-data wrappers': 'pg_foreign_data_wrapper',
    'sequence owners or extension members': f"""pg_depend
        WHERE deptype = 'e' OR (deptype = 'a' AND classid = 'pg_class'::regclass AND objid {RELATION})""",
}
# Maintenance commands change these columns, and so do statements that repeat a definition.
UNSTABLE = """
    oid relfilenode reltablespace relpages reltuples relallvisible relallfrozen reltoastrelid relhasindex relhasrules relhastriggers
    relhassubclass relfrozenxid relminmxid relispopulated atthasmissing attmissingval attoptions indexrelid indcheckxmin indisclustered
    conindid tgconstrindid""".split()

# The expressions and the rows from which a part of a fingerprint is computed.
Parts = dict[str, tuple[str, str]]
# Statements that change these are blocked where that is possible, but such a change does not justify a new copy.
DETAILS: Parts = {
    'comments': (
        'classoid, coalesce(relname::text, objoid::text), objsubid, description',
        """pg_description LEFT JOIN pg_class c ON c.tableoid = classoid AND c.oid = objoid
        WHERE classoid <> 'pg_largeobject'::regclass AND relpersistence IS DISTINCT FROM 't'""",
    ),
    'column options': ('attrelid, attnum, attoptions', f'pg_attribute WHERE attoptions IS NOT NULL AND attrelid {RELATION}'),
    'index options': (
        'relname, indisclustered, attnum, attstattarget', f'pg_index JOIN pg_attribute ON attrelid = indexrelid {INDEXES}',
    ),
    'TOAST options': ('r.oid, t.reloptions', 'relations r LEFT JOIN pg_class t ON t.oid = r.reltoastrelid'),
    'system privileges': ('oid, acl', """(
        SELECT oid, proacl FROM pg_proc UNION ALL SELECT oid, relacl FROM pg_class UNION ALL SELECT oid, nspacl FROM pg_namespace
        ) s (oid, acl) WHERE oid < 16384 AND acl IS NOT NULL"""),
}
# Release aade93c3 stored fingerprints of these expressions, and of xmin for the other kinds. It had no index names.
FIRST_FORMAT = {
    'tables, views or sequences':
        'oid, relname, relnamespace, relowner, relacl, relpersistence, relrowsecurity, relforcerowsecurity, reloptions, relreplident',
    'indexes': 'relname, indrelid, indisunique, indkey, indclass, indnatts, indpred IS NULL',
    'constraints': 'oid, conname, convalidated, condeferrable',
    'columns': 'attrelid, attnum, attname, atttypid, atttypmod, attnotnull, attidentity, attgenerated, attcollation, attacl',
}


def parts(session: Session) -> Parts:
    # A stored expression contains its offsets in the text of the statement.
    columns = dict(session.run("""
        SELECT relname, string_agg(format(CASE WHEN atttypid <> 'pg_node_tree'::regtype THEN '%%I'
            ELSE $$regexp_replace(%%I, ':(location|stmt_location|stmt_len) -?[0-9]+', '', 'g')$$ END, attname), ', ' ORDER BY attnum)
        FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
        WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r' AND attnum > 0 AND attname <> ALL (%s) GROUP BY 1""", UNSTABLE))
    found = {kind: (columns[rows.split()[0]], rows) for kind, rows in CATALOGS.items()}
    return {**found, 'index names': ('indrelid, indkey, relname, reloptions, relispartition', CATALOGS['indexes'])}


def query(selected: Parts) -> str:
    sums = ' UNION ALL '.join(
        f"""SELECT '{kind}', sum(hashtextextended(format('%s', ROW({columns})) COLLATE "C", 0))::text FROM {rows}"""
        for kind, (columns, rows) in selected.items()
    )
    relations = "SELECT * FROM pg_class WHERE relnamespace IN (TABLE schemas) AND relkind NOT IN ('i', 'I')"
    return f'WITH schemas AS ({SCHEMAS}), relations AS ({relations}) SELECT jsonb_object_agg(kind, sum) FROM ({sums}) s (kind, sum)'


def read(session: Session) -> dict[str, str]:
    return session.value(query(parts(session)))


def changes(session: Session, before: dict[str, str]) -> list[str]:
    selected = parts(session) if 'index names' in before else {kind: (FIRST_FORMAT.get(kind, 'xmin'), CATALOGS[kind]) for kind in before}
    return [kind for kind, value in session.value(query(selected)).items() if value != before[kind]]
