"""Gives the objects of the source's superuser to the declared owner, because no application is a superuser in the cluster."""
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


def transfer(cluster: Session, owners: list[str], database: Database) -> None:
    owner = quote(database.owner)
    statements = [f'ALTER {name} OWNER TO {owner}' for name in objects(cluster, owners)]
    for schema, kind, privilege, grantee, grantable in cluster.run("""
        SELECT coalesce('IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace, ''), defaclobjtype, privilege_type,
            CASE WHEN grantee <> 0 THEN pg_get_userbyid(grantee) END, is_grantable
        FROM pg_default_acl, aclexplode(defaclacl) WHERE pg_get_userbyid(defaclrole) = ANY (%s) AND grantee <> defaclrole""", owners):
        grant = fence.grant(privilege, DEFAULTS[kind], grantee, grantable)
        statements.append(f'ALTER DEFAULT PRIVILEGES FOR ROLE {owner} {schema} {grant}')
    # One transaction could not hold all locks.
    for start in range(0, len(statements), 20):
        cluster.run(';'.join(['SET LOCAL synchronous_commit = off; SET LOCAL lock_timeout = 0', *statements[start:start + 20]]))
