"""Lists the cluster's databases, and drops those that a restore has left."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Json

# The name of the copy until it is complete, and of the role that loads it.
STAGING = 'hapostgres_restore'
DATABASES = """
    SELECT oid::int8, datname AS name, ARRAY(
        SELECT 'replication slot ' || slot_name FROM pg_replication_slots WHERE datoid = d.oid
        UNION ALL SELECT 'subscription ' || subname FROM pg_subscription WHERE subdbid = d.oid
        UNION ALL SELECT 'pg_cron jobs' WHERE datname = current_setting('cron.database_name', true)) AS attached
    FROM pg_database d"""
# If an earlier DROP DATABASE was interrupted, ALTER DATABASE would fail.
DROP = r"""
    SELECT CASE WHEN datistemplate THEN format('ALTER DATABASE %I IS_TEMPLATE false', datname) END,
        format('DROP DATABASE %I WITH (FORCE)', datname)
    FROM pg_database WHERE {} \gexec
"""


def read(cluster: Cluster) -> list[Json]:
    return cluster.leader().records(DATABASES)


def drop_staging(leader: Endpoint) -> None:
    leader.psql(DROP.format(f"datname = '{STAGING}' AND (NOT datallowconn OR to_regrole('{STAGING}') IS NOT NULL)"))
    drop_loader(leader)


def drop_loader(leader: Endpoint) -> None:
    """The owner of any database could have granted a privilege to the role, which would prevent DROP ROLE."""
    for database in leader.column(f"""
        SELECT DISTINCT coalesce(datname, current_database()) FROM pg_shdepend LEFT JOIN pg_database d ON d.oid = dbid
        WHERE refclassid = 'pg_authid'::regclass AND refobjid = to_regrole('{STAGING}')"""):
        # An event trigger could call the owner's functions.
        leader.replace(dbname=database).with_options('session_replication_role=replica').psql(f'DROP OWNED BY {STAGING}')
    leader.psql(f'SET synchronous_commit = on; DROP ROLE IF EXISTS {STAGING}')


def drop(cluster: Cluster, databases: dict[str, int], staging: bool) -> None:
    """Drops a database only if it still has both the name and the OID."""
    leader = cluster.leader()
    if staging:
        drop_staging(leader)
    for name, oid in databases.items():
        leader.psql(DROP.format(f"datname = :'name' AND oid = {oid}"), name=name)
