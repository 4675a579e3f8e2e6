"""Gives the objects of the source's superuser to another role, so that no imported code runs as the cluster's superuser."""
from hapg_agent.common.session import Session
from hapg_agent.common.sql import quote
from hapg_agent.importer import fence
from hapg_agent.importer.scope import SCHEMAS
from hapg_agent.importer.settings import NAME, Database, Settings

# For each catalog: the owner's column and the rows. A function stays with the superuser if its owner could gain that role's rights.
OWNED = {
    'pg_namespace': ('nspowner', f"oid IN ({SCHEMAS}) AND nspname <> 'hapostgres'"),
    'pg_class': ('relowner', """relkind IN ('r', 'p', 'v', 'm', 'f')
        OR (relkind = 'S' AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = o.tableoid AND objid = o.oid AND deptype = 'a'))"""),
    'pg_proc': ('proowner', """prorettype <> 'event_trigger'::regtype
        AND (prokind = 'a' OR prolang IN (SELECT oid FROM pg_language WHERE lanpltrusted))"""),
    'pg_publication': ('pubowner', f"NOT puballtables AND pubname <> '{NAME}'"),
    **{
        f'pg_{catalog}': (f'{prefix}owner', 'true')
        for catalog, prefix in [
            ('type', 'typ'), ('collation', 'coll'), ('conversion', 'con'), ('operator', 'opr'), ('opclass', 'opc'), ('opfamily', 'opf'),
            ('statistic_ext', 'stx'), ('ts_config', 'cfg'), ('ts_dict', 'dict'), ('foreign_server', 'srv'),
        ]
    },
}
DEFAULTS = {'r': 'TABLES', 'S': 'SEQUENCES', 'f': 'FUNCTIONS', 'T': 'TYPES', 'n': 'SCHEMAS', 'L': 'LARGE OBJECTS'}
# The roles whose objects the stand-in must be able to use.
OTHER_OWNERS = """
    SELECT DISTINCT r.oid::regrole::text FROM pg_shdepend JOIN pg_roles r ON r.oid = refobjid JOIN pg_database d ON d.oid = dbid
    WHERE deptype = 'o' AND datname = current_database() AND NOT rolsuper AND rolname <> ALL (%s)
        AND NOT pg_has_role(r.oid, %s, 'MEMBER')"""


def superusers(source: Session, settings: Settings) -> list[str]:
    """The role that initdb created, and the role that would be the superuser in the cluster."""
    return source.column('SELECT rolname FROM pg_roles WHERE oid = 10 OR rolname = %s', settings.superuser)


def replaced(names: list[str], settings: Settings, database: Database) -> list[str]:
    return [] if database.owner in settings.reserved_roles else [name for name in names if name != database.owner]


def objects(session: Session, owners: list[str]) -> list[str]:
    """The objects as ALTER names them. Parts of an extension or of another object are omitted."""
    owned = ' UNION ALL '.join(f'SELECT tableoid, oid, {owner} FROM {catalog} o WHERE {rows}' for catalog, (owner, rows) in OWNED.items())
    return session.column(f"""
        WITH owned AS MATERIALIZED (
            SELECT * FROM ({owned}) o (class, id, owner)
            WHERE (id >= 16384 OR class = 'pg_namespace'::regclass) AND pg_get_userbyid(owner) = ANY (%s) AND NOT EXISTS (
                SELECT FROM pg_depend WHERE classid = class AND objid = id AND objsubid = 0 AND deptype IN ('e', 'i')))
        SELECT replace(type, 'statistics object', 'statistics') || ' '
            || CASE type WHEN 'aggregate' THEN regexp_replace(identity, '[(][)]$', '(*)') ELSE identity END
        FROM owned, pg_identify_object(class, id, 0) WHERE coalesce(schema, '') !~ '^(pg_.*|information_schema|hapostgres|{NAME})$'
        UNION ALL SELECT 'large object ' || oid FROM pg_largeobject_metadata WHERE pg_get_userbyid(lomowner) = ANY (%s)""", owners, owners)


def stand_in(database: Database) -> str:
    """A role without a login that takes the superuser's place in one database."""
    return f'hapostgres_owner_{database.name}'[:63]


def heir(source: Session, owners: list[str], database: Database) -> str:
    """The declared owner gets the objects only if it is a new role, or already has their owners' privileges at the source."""
    gains = source.value("""
        SELECT EXISTS (SELECT FROM pg_roles r, pg_roles o
            WHERE r.rolname = %s AND o.rolname = ANY (%s) AND NOT pg_has_role(r.oid, o.oid, 'MEMBER'))""", database.owner, owners)
    return stand_in(database) if gains else database.owner


def with_objects(source: Session, owners: list[str]) -> list[str]:
    return [owner for owner in owners if objects(source, [owner])]


def create_stand_in(source: Session, cluster: Session, settings: Settings, owners: list[str], name: str) -> None:
    """A superuser's views and SECURITY DEFINER functions must still see all rows of the database."""
    if not cluster.run('SELECT 1 FROM pg_roles WHERE rolname = %s', name):
        cluster.run(f'CREATE ROLE {quote(name)}')
    if source.value('SELECT bool_and(rolsuper) FROM pg_roles WHERE rolname = ANY (%s)', owners):
        others = cluster.column(OTHER_OWNERS, settings.reserved_roles + owners, name)
        cluster.run_all([f'ALTER ROLE {quote(name)} BYPASSRLS', *(f'GRANT {other} TO {quote(name)}' for other in others)])


def transfer(source: Session, cluster: Session, settings: Settings, owners: list[str], database: Database) -> None:
    if not (owners := with_objects(source, owners)):
        return
    if (name := heir(source, owners, database)) != database.owner:
        create_stand_in(source, cluster, settings, owners, name)
    owner = quote(name)
    statements = [f'ALTER {found} OWNER TO {owner}' for found in objects(cluster, owners)]
    for schema, kind, privilege, grantee, grantable in cluster.run("""
        SELECT coalesce('IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace, ''), defaclobjtype, privilege_type,
            CASE WHEN grantee <> 0 THEN pg_get_userbyid(grantee) END, is_grantable
        FROM pg_default_acl, aclexplode(defaclacl) WHERE pg_get_userbyid(defaclrole) = ANY (%s) AND grantee <> defaclrole""", owners):
        grant = fence.grant(privilege, DEFAULTS[kind], grantee, grantable)
        statements.append(f'ALTER DEFAULT PRIVILEGES FOR ROLE {owner} {schema} {grant}')
    # One transaction could not hold all locks.
    for start in range(0, len(statements), 20):
        cluster.run(';'.join(['SET LOCAL synchronous_commit = off; SET LOCAL lock_timeout = 0', *statements[start:start + 20]]))
