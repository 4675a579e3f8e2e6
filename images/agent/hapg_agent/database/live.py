"""Lists the cluster's databases, and drops those that a restore has left."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, Json

# The name of the copy until it is complete, and of the role that loads it.
STAGING = 'hapostgres_restore'
# Only a superuser can store this setting, so another tenant cannot imitate a loader.
LOADERS = f"SELECT * FROM pg_roles WHERE rolname ~ '^{STAGING}(_[0-9]+)?$' AND 'session_replication_role=replica' = ANY (rolconfig)"
LOADER = f"{LOADERS} AND rolname = '{STAGING}'"
# The copy has the OID of its loader. The loader of release a732716b had no connection limit, and another OID.
COPY = f"""
    SELECT d.oid FROM pg_database d JOIN ({LOADER}) r ON rolname = datname
    WHERE d.oid = r.oid OR (rolconnlimit = -1 AND (NOT datallowconn OR r.oid IN (SELECT (aclexplode(datacl)).grantee)))"""
MARK_COMPLETE = f'SET synchronous_commit = on; ALTER ROLE {STAGING} CONNECTION LIMIT 0'
INCOMPLETE = f'SELECT 1 FROM ({LOADER}) r WHERE rolconnlimit <> 0'
# Frees the name for the next restore. Any tenant can prevent DROP ROLE with a GRANT, but cannot prevent this.
RETIRE = f"""
    SELECT format('ALTER ROLE {STAGING} NOLOGIN NOBYPASSRLS; ALTER ROLE {STAGING} RENAME TO {STAGING}_%s;', oid) FROM ({LOADER}) r"""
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


def require_free_names(leader: Endpoint) -> None:
    for kind in leader.column(f"""
        SELECT 'database' FROM pg_database WHERE datname = '{STAGING}'
        UNION ALL SELECT 'role' FROM pg_roles WHERE rolname = '{STAGING}'"""):
        raise Failure(f'the restore needs the name {STAGING}, but a {kind} that it did not create has that name', f'{kind}-exists')


def drop_staging(leader: Endpoint) -> dict[str, str]:
    leader.psql(DROP.format(f'oid IN ({COPY})') + rf'{RETIRE} \gexec')
    return drop_retired_loaders(leader)


def drop_retired_loaders(leader: Endpoint) -> dict[str, str]:
    """Returns a warning for each role that remains. It enters no tenant's database, where an event trigger would run as the superuser."""
    warnings = {}
    for role in leader.column(f"SELECT rolname FROM ({LOADERS}) r WHERE rolname = '{STAGING}_' || oid"):
        try:
            leader.with_options('lock_timeout=1s').psql(rf"""
                SELECT format('REVOKE ALL ON TABLESPACE %I FROM {role}', spcname) FROM pg_tablespace, aclexplode(spcacl)
                WHERE grantee = '{role}'::regrole \gexec
                DROP ROLE {role}""")
        except Failure as failure:
            warnings[role] = f'this temporary role remains, but cannot log in. The next restore tries to drop it again: {failure}'
    return warnings


def drop(cluster: Cluster, databases: dict[str, int], staging: bool) -> dict[str, str]:
    """Drops a database only if it still has both the name and the OID. Returns warnings by subject."""
    leader = cluster.writable_leader()
    for name, oid in databases.items():
        leader.psql(DROP.format(f"datname = :'name' AND oid = {oid}"), name=name)
    return drop_staging(leader) if staging else {}
