"""Reads from the catalogs of any database, including those that the manifest does not declare."""
import re

from hapg_agent.cluster import Cluster
from hapg_agent.common import sql
from hapg_agent.common.system import Failure, Json

LOCALES = "SELECT DISTINCT datname AS database, 'locale' AS kind, name FROM pg_database, unnest(ARRAY[datcollate, datctype]) name"
PACKAGES = '''
SELECT current_database() AS database, 'extension' AS kind, extname::text AS name FROM pg_extension
UNION SELECT current_database(), 'locale', collcollate
FROM pg_collation c JOIN pg_depend ON (refclassid, refobjid) = (c.tableoid, c.oid) WHERE collprovider = 'c'
'''
RELATION = '''
SELECT CASE r.relkind WHEN 'i' THEN 'index' WHEN 'S' THEN 'sequence' WHEN 'm' THEN 'materialized view' ELSE 'table' END
  || format(' %I.%I', n.nspname, r.relname)
FROM pg_class c
LEFT JOIN pg_index i ON i.indexrelid = c.oid AND c.relnamespace = 'pg_toast'::regnamespace
-- A TOAST table or index is reported as its main table.
JOIN pg_class r ON r.oid = coalesce((SELECT oid FROM pg_class WHERE reltoastrelid = coalesce(i.indrelid, c.oid)), c.oid)
JOIN pg_namespace n ON n.oid = r.relnamespace
WHERE c.oid = pg_filenode_relation(:'tablespace', :'number');
'''


def packages(cluster: Cluster, standby: bool) -> list[Json]:
    """Returns the extensions and libc locales that each database uses."""
    server = cluster.leader('any' if standby else 'read-write')
    return server.records(LOCALES) + [use for name in server.column(sql.DATABASES) for use in server.replace(dbname=name).records(PACKAGES)]


def relations(cluster: Cluster, files: dict[str, str]) -> dict[str, str]:
    """The files come with their databases. Returns the relation of each file, if it can be determined."""
    def find(file: str, database: str) -> str:
        parts = file.split('/')
        tablespace = parts[1] if parts[0] == 'pg_tblspc' else '1664' if parts[0] == 'global' else '0'
        try:
            server = cluster.as_superuser(*cluster.members).replace(dbname=database or 'postgres').with_options('client_encoding=UTF8')
            return ''.join(server.column(RELATION, tablespace=tablespace, number=re.split(r'\D', parts[-1])[0]))
        except Failure:
            return ''

    return {file: relation for file, database in files.items() if (relation := find(file, database))}
