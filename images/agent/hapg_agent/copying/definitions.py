"""Describes the objects of a database without OIDs. Every catalog column counts unless it is excluded here."""
import dataclasses

from hapg_agent.common.session import Session

# These columns depend on an object's history or on maintenance, or another property covers them.
IGNORED = """
    oid relfilenode relpages reltuples relallvisible relallfrozen reltoastrelid relhasindex relhasrules relhastriggers relhassubclass
    relfrozenxid relminmxid relispopulated relnatts relchecks reltype attrelid attnum attndims atthasmissing attmissingval atthasdef
    attislocal attinhcount adnum indcheckxmin indisvalid conindid conislocal coninhcount connoinherit tgconstrindid typdefault typndims
    typarray collversion extconfig extcondition datallowconn datfrozenxid datminmxid datcollversion dathasloginevt""".split()
COLUMNS = """
    SELECT attname, atttypid::regtype::text FROM pg_attribute
    WHERE attrelid = to_regclass(%s) AND attnum > 0 AND attname <> ALL (%s) AND has_table_privilege(attrelid, 'SELECT') ORDER BY attnum"""
REFERENCES = "SELECT fkcols[1], pktable::oid FROM pg_get_catalog_foreign_keys() WHERE fktable = to_regclass(%s) AND pkcols = '{oid}'"
# A dump omits invalid indexes.
DUMPED = "relkind <> 't' AND NOT EXISTS (SELECT FROM pg_index WHERE indexrelid = o.oid AND NOT indisvalid)"


@dataclasses.dataclass
class Kind:
    """The values are SQL expressions over a catalog row named "o"."""
    catalog: str
    # The relation that the object belongs to.
    relation: str = '0'
    text: str = 'NULL'
    condition: str = 'true'
    # The argument of acldefault.
    acl: str = ''
    more: dict[str, str] = dataclasses.field(default_factory=dict)
    # For a row that extends an object of another catalog.
    extends: str = ''
    id: str = 'o.oid'
    column: str = '0'
    includes_built_in: bool = False


KINDS = [
    Kind('pg_database', condition='datname = current_database()', acl="'d'", includes_built_in=True, more={
        'settings': """ARRAY(
            SELECT setrole::regrole || translate(unnest(setconfig), '" ', '')
            FROM pg_db_role_setting WHERE setdatabase = o.oid ORDER BY 1)""",
        'comment': "shobj_description(o.oid, 'pg_database')",
    }),
    Kind('pg_namespace', condition="nspname !~ '^pg_(toast_)?temp'", acl="'n'", includes_built_in=True),
    Kind(
        'pg_class', 'coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = o.oid), o.oid)', 'pg_get_expr(relpartbound, o.oid)', DUMPED,
        """CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char" """, includes_built_in=True, more={
            'column order': """ARRAY(SELECT attname FROM pg_attribute
                WHERE attrelid = o.oid AND attnum > 0 AND NOT attisdropped AND relkind NOT IN ('i', 'I') ORDER BY attnum)""",
            'parents': 'ARRAY(SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = o.oid ORDER BY inhseqno)',
            'owning column': """ARRAY(SELECT (pg_identify_object(refclassid, refobjid, refobjsubid)).identity FROM pg_depend
                WHERE relkind = 'S' AND classid = o.tableoid AND objid = o.oid AND refobjsubid > 0)""",
        },
    ),
    Kind(
        'pg_attribute', 'attrelid', extends='pg_class', id='attrelid', column='attnum',
        condition='attnum > 0 AND NOT attisdropped AND NOT EXISTS (SELECT FROM pg_index WHERE indexrelid = attrelid)',
    ),
    Kind('pg_attrdef', 'adrelid', 'pg_get_expr(adbin, adrelid)'),
    Kind('pg_index', 'indrelid', 'pg_get_indexdef(indexrelid)', 'indisvalid', extends='pg_class', id='indexrelid'),
    Kind('pg_partitioned_table', 'partrelid', 'pg_get_partkeydef(partrelid)', extends='pg_class', id='partrelid'),
    Kind('pg_sequence', 'seqrelid', extends='pg_class', id='seqrelid'),
    Kind('pg_foreign_table', 'ftrelid', extends='pg_class', id='ftrelid'),
    Kind(
        'pg_constraint', 'conrelid', "regexp_replace(pg_get_constraintdef(o.oid), ' NOT VALID$', '')",
        # PostgreSQL chooses the names of NOT NULL constraints, and of the foreign keys that it adds for each referenced partition.
        "contype <> 'n' AND NOT EXISTS (SELECT FROM pg_constraint p WHERE p.oid = o.conparentid AND p.confrelid <> o.confrelid)",
        more={'trigger states': "ARRAY(SELECT tgenabled FROM pg_trigger WHERE tgconstraint = o.oid AND tgenabled <> 'O' ORDER BY 1)"},
    ),
    Kind('pg_trigger', 'tgrelid', 'pg_get_triggerdef(o.oid)', 'NOT tgisinternal'),
    Kind('pg_policy', 'polrelid', "concat(pg_get_expr(polqual, polrelid), ' WITH CHECK ' || pg_get_expr(polwithcheck, polrelid))"),
    Kind('pg_rewrite', 'ev_class', 'pg_get_ruledef(o.oid)'),
    Kind('pg_statistic_ext', 'stxrelid', 'pg_get_statisticsobjdef(o.oid)'),
    Kind('pg_publication_rel', 'prrelid'),
    Kind(
        'pg_proc', text="concat(pg_get_expr(proargdefaults, 0), ' ', pg_get_function_sqlbody(o.oid))", acl="'f'", includes_built_in=True,
        condition="NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (o.tableoid, o.oid, 'i'))",
        more={'proconfig': """translate(array_to_string(proconfig, ';'), '" ', '')"""},
    ),
    Kind('pg_aggregate', extends='pg_proc', id='aggfnoid'),
    Kind(
        'pg_type', 'typrelid', 'pg_get_expr(typdefaultbin, 0)', 'typarray <> 0', "'T'",
        {'labels': 'ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = o.oid ORDER BY enumsortorder)'},
    ),
    Kind('pg_range', extends='pg_type', id='rngtypid'),
    Kind('pg_operator', condition='oprcode <> 0'),
    Kind('pg_ts_config', includes_built_in=True, more={'mappings': """ARRAY(
        SELECT concat_ws(' ', alias, mapseqno, mapdict::regdictionary) FROM pg_ts_config_map
        JOIN ts_token_type(cfgparser) ON tokid = maptokentype WHERE mapcfg = o.oid ORDER BY 1)"""}),
    Kind('pg_ts_dict', includes_built_in=True),
    Kind('pg_cast', includes_built_in=True),
    Kind('pg_language', acl="'l'", includes_built_in=True),
    Kind('pg_foreign_data_wrapper', acl="'F'"),
    Kind('pg_foreign_server', acl="'S'"),
    Kind('pg_largeobject_metadata', acl="'L'", extends='pg_largeobject', includes_built_in=True),
    *(Kind(f'pg_{name}') for name in """
        am amop amproc collation conversion default_acl event_trigger extension opclass opfamily publication publication_namespace
        transform ts_parser ts_template user_mapping""".split()),
]


def properties(kind: Kind, original: Session, copy: Session) -> dict[str, str]:
    """An expression for each property that both servers have. The result is empty if the original's catalog is absent or unreadable."""
    readable = dict(original.run(COLUMNS, kind.catalog, IGNORED))
    if not readable:
        return {}
    columns = {name: form for name, form in copy.run(COLUMNS, kind.catalog, IGNORED) if name in readable}
    references = dict(copy.run(REFERENCES, kind.catalog))
    # Another major version prints expressions differently, and can implement them with other built-in functions.
    same_version = original.major_version == copy.major_version
    owner = next((name for name in columns if name.endswith(('owner', 'dba'))), '')
    found = {'definition': kind.text if same_version else 'NULL', 'comment': f"""(
        SELECT description FROM pg_description
        WHERE (objoid, classoid, objsubid) = ({kind.id}, '{kind.extends or kind.catalog}'::regclass, {kind.column}))"""}
    for name, form in columns.items():
        if name == owner:
            found['owner'] = f'{name}::regrole'
        elif name in references:
            oids = f'{name}::oid[]' if form in ('oid[]', 'oidvector') else f'ARRAY[{name}::oid]'
            found[name] = f'ARRAY(SELECT (pg_identify_object({references[name]}, nullif(unnest({oids}), 0), 0)).identity)'
        elif form == 'aclitem[]':
            default = f'acldefault({kind.acl}, {owner})' if kind.acl else 'NULL'
            found['privileges'] = f'ARRAY(SELECT unnest(coalesce({name}, {default}))::text ORDER BY 1)'
        elif name.endswith('options'):
            found[name] = f"ARRAY(SELECT item FROM unnest({name}) item WHERE item !~ '^pg_attver=' ORDER BY 1)"
        elif name.endswith('stattarget'):
            found[name] = f'coalesce({name}, -1)'
        # The definition has the names for these column numbers.
        elif form not in ('pg_node_tree', 'int2vector', 'smallint[]'):
            found[name] = name
    if trees := [name for name, form in columns.items() if form == 'pg_node_tree']:
        oids = f"""
            FROM regexp_matches(concat({', '.join(trees)}), ':(?:{{}}) (?:[(]o )?([0-9 ]*[0-9])', 'g') m,
                unnest(string_to_array(m[1], ' ')::oid[]) id WHERE id >= {1 if same_version else 16384} ORDER BY 1"""
        found['operators'] = f"ARRAY(SELECT id::regoperator::text {oids.format('opnos?|eqop|sortop')})"
        # The cast of an array becomes one cast for each element when it is parsed again.
        found['functions'] = f"ARRAY(SELECT DISTINCT id::regprocedure::text {oids.format('funcid|aggfnoid|winfnoid')})"
    return found | kind.more
