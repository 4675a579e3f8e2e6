"""Compares catalogs: what the recovered database requires of the cluster, and what the copy contains."""
from hapg_agent.common.system import Failure
from hapg_agent.importer.catalog import SCHEMAS
from hapg_agent.importer.settings import listed
from hapg_agent.postgres.session import Session

THIS = '(SELECT oid FROM pg_database WHERE datname = current_database())'
# For each kind: the names that the database uses, and those that the cluster has.
REQUIREMENTS = {
    'roles': (f"""
        SELECT rolname FROM pg_roles WHERE oid IN (
            SELECT refobjid FROM pg_shdepend
            WHERE refclassid = 'pg_authid'::regclass AND (dbid = {THIS} OR (classid = 'pg_database'::regclass AND objid = {THIS}))
            UNION SELECT setrole FROM pg_db_role_setting WHERE setdatabase = {THIS})""", 'SELECT rolname FROM pg_roles'),
    'extensions': ('SELECT extname FROM pg_extension', 'SELECT name FROM pg_available_extensions'),
    'tablespaces': (f"""
        SELECT spcname FROM pg_tablespace
        WHERE oid IN (SELECT reltablespace FROM pg_class UNION SELECT dattablespace FROM pg_database WHERE oid = {THIS})""",
        'SELECT spcname FROM pg_tablespace'),
}
OBJECTS = f"""
    WITH relations AS (
        SELECT tableoid, * FROM pg_class WHERE relnamespace IN ({SCHEMAS}) AND relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
    ), objects (class, id, parent_class, parent, owner, privileges) AS (
        SELECT tableoid, oid, tableoid, oid, relowner,
            coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)) FROM relations
        UNION ALL SELECT tableoid, oid, tableoid, oid, proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc p
        WHERE pronamespace IN ({SCHEMAS}) AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (p.tableoid, p.oid, 'i'))
        UNION ALL SELECT tableoid, oid, tableoid, oid, nspowner, coalesce(nspacl, acldefault('n', nspowner)) FROM pg_namespace
        WHERE oid IN ({SCHEMAS})
        UNION ALL SELECT tableoid, oid, tableoid, oid, datdba, coalesce(datacl, acldefault('d', datdba)) FROM pg_database WHERE oid = {THIS}
        UNION ALL SELECT class, id, r.tableoid, r.oid, relowner, NULL FROM relations r JOIN (
            SELECT 'pg_class'::regclass::oid, indexrelid, indrelid FROM pg_index WHERE indisvalid
            UNION ALL SELECT tableoid, oid, tgrelid FROM pg_trigger WHERE NOT tgisinternal
            UNION ALL SELECT tableoid, oid, polrelid FROM pg_policy
            UNION ALL SELECT tableoid, oid, conrelid FROM pg_constraint WHERE contype IN ('c', 'f') AND conparentid = 0
        ) parts (class, id, relation) ON relation = r.oid)
    SELECT type || ' ' || identity, EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (parent_class, parent, 'e')),
        owner::regrole::text, ARRAY(SELECT unnest(privileges)::text ORDER BY 1)
    FROM objects, pg_identify_object(class, id, 0)"""


def check_requirements(source: Session, cluster: Session) -> None:
    problems = []
    for kind, (used, present) in REQUIREMENTS.items():
        # The names of roles and tablespaces are bytes that all databases share.
        names = {name.encode(source.codec).decode(errors='replace') for name in source.column(used)}
        if missing := names - set(cluster.column(present)):
            problems.append(f"these {kind}: {', '.join(sorted(missing))}")
    if problems:
        raise Failure(f"nothing was loaded, because the cluster lacks {'; and '.join(problems)}", 'missing')


def compare(source: Session, copy: Session, warnings: list[str]) -> None:
    actual = {name: (owner, privileges) for name, _, owner, privileges in copy.run(OBJECTS)}
    different = []
    for name, of_extension, owner, privileges in source.run(OBJECTS):
        if not of_extension and (name not in actual or actual[name][0] != owner):
            raise Failure(f'the {name} is missing from the copy or has another owner')
        if actual.get(name) != (owner, privileges):
            different.append(name)
    if different:
        warnings.append(f'these objects are missing from their extension, or have another owner or other privileges: {listed(different)}')
