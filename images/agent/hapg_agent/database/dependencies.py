"""Finds the users' code that an object of the recovered database can call."""
from hapg_agent.common.session import Session
from hapg_agent.database.script import Address, Entry

PG_CLASS, PG_PROC = 1259, 1255
COMPILED = "prolang IN (SELECT oid FROM pg_language WHERE lanname IN ('internal', 'c'))"
# The objects that call a function which is not compiled into the server or an extension, and that function.
CALLERS = f"""
    SELECT classid, objid, p.oid AS function FROM pg_depend LEFT JOIN pg_operator o ON (o.tableoid, o.oid) = (refclassid, refobjid)
    JOIN pg_proc p ON p.oid = CASE refclassid WHEN 'pg_proc'::regclass THEN refobjid ELSE oprcode::oid END
    WHERE deptype = 'n' AND NOT {COMPILED}"""
INDEXES_WITH_CODE = f"""
    SELECT coalesce(k.tableoid, classid), coalesce(k.oid, objid), objid::regclass::text
    FROM ({CALLERS}) c JOIN pg_index ON indexrelid = objid LEFT JOIN pg_constraint k ON conindid = objid AND contype = 'x'
    WHERE classid = {PG_CLASS}"""
# A refresh rebuilds the indexes of its view. The planner evaluates a call with constant arguments in any index of a table that it reads.
INTRUSIVE_INDEXES = f"""{INDEXES_WITH_CODE} AND (indrelid IN (SELECT oid FROM pg_class WHERE relkind = 'm')
    OR concat(indexprs, indpred) ~ (':funcid ' || function || ' [^{{]*:args (<>|[(]([{{]CONST [^}}]*[}}] ?)+[)])'))"""
# The tables whose statistics or partition key have code, which the planner evaluates. Indexes with code are created later.
RELATIONS_WITH_CODE = f"""
    SELECT coalesce(stxrelid, objid) FROM ({CALLERS}) c LEFT JOIN pg_statistic_ext s ON s.oid = objid
    WHERE classid IN ({PG_CLASS}, 'pg_statistic_ext'::regclass)"""
PARTS = "deptype IN ('a', 'i') AND classid = ANY ('{pg_class,pg_constraint,pg_statistic_ext,pg_rewrite}'::regclass[])"
# Starts at an address. PostgreSQL does not record what the text of a function refers to.
REACHED = f"""
    WITH RECURSIVE reached (class, id) AS (
        SELECT %s::oid, %s::oid UNION SELECT step.* FROM reached, LATERAL (
            SELECT refclassid, refobjid FROM pg_depend WHERE (classid, objid, deptype) = (class, id, 'n')
            UNION ALL SELECT classid, objid FROM pg_depend WHERE (refclassid, refobjid) = (class, id) AND {PARTS}) step)
    TABLE reached"""


def key_columns(source: Session) -> dict[Address, list[str]]:
    """The privileges with which the loader can check each foreign key. It gets none if one role's code could read another's keys."""
    return {(catalog, oid): privileges for catalog, oid, privileges in source.run(f"""
        WITH coded AS MATERIALIZED ({RELATIONS_WITH_CODE}), catalogs AS MATERIALIZED (SELECT DISTINCT classid FROM ({CALLERS}) c),
            authors AS MATERIALIZED (
                SELECT DISTINCT proowner FROM pg_proc JOIN pg_roles r ON r.oid = proowner WHERE NOT rolsuper AND NOT {COMPILED})
        SELECT k.tableoid, k.oid, CASE WHEN (count(DISTINCT relowner) > 1 OR bool_or(relowner <> ANY (TABLE authors))) AND (
            bool_or(relid IN (TABLE coded)) OR 'pg_amproc'::regclass IN (TABLE catalogs)
            OR (bool_or(atttypid >= 16384) AND 'pg_cast'::regclass IN (TABLE catalogs))
        ) THEN '{{}}' ELSE array_agg(format('SELECT (%I) ON %s', attname, relid)) END
        FROM pg_constraint k, LATERAL (VALUES (conrelid, conkey), (confrelid, confkey)) sides (relation, numbers), pg_attribute,
            LATERAL (SELECT relid FROM pg_partition_tree(relation) UNION SELECT relation::regclass) tree, pg_class c
        WHERE contype = 'f' AND conparentid = 0 AND attrelid = relation AND attnum = ANY (numbers) AND c.oid = relid GROUP BY 1, 2""")}


def other_tables(source: Session, constraint: Address) -> list[Address]:
    """For a foreign key, the referenced table and the partitions of both tables. PostgreSQL may check the key as one of their owners."""
    return source.run(f"""
        SELECT DISTINCT {PG_CLASS}, id FROM pg_constraint, LATERAL (
            SELECT confrelid UNION SELECT relid::oid FROM unnest(ARRAY[conrelid, confrelid]) side, pg_partition_tree(side)) t (id)
        WHERE (tableoid, oid, contype) = (%s, %s, 'f') AND id <> conrelid""", *constraint)


def tables_of(source: Session, entry: Entry) -> list[Address]:
    """The tables whose owners a statement involves. Only ATTACH PARTITION, which has no address, names two."""
    named = source.run(f"""
        SELECT {PG_CLASS}, coalesce(indrelid, id::oid) FROM unnest(%s::regclass[]) WITH ORDINALITY n (id, number)
        LEFT JOIN pg_index ON indexrelid = id ORDER BY number""", entry.names[:1 if any(entry.key) else 2])
    return named + other_tables(source, entry.key)
