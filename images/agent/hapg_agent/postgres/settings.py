"""The parameters of each member."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.sql import quote
from hapg_agent.common.system import Json, read_each

SETTINGS = '''
SELECT name, vartype AS type, unit, coalesce(setting, '') AS value, context = 'postmaster' AS needs_restart, pending_restart,
  coalesce(sourcefile LIKE '%/postgresql.auto.conf', false) AS altered
FROM pg_settings
'''


def read(cluster: Cluster) -> Json:
    def settings(member: str) -> Json:
        return {row.pop('name'): row for row in cluster.as_monitor(cluster.host(member), cluster.port).records(SETTINGS, timeout=15)}

    return read_each(settings, cluster.members)


def reset(cluster: Cluster, member: str, names: list[str]) -> None:
    statements = ''.join(f"ALTER SYSTEM RESET {'.'.join(map(quote, name.split('.')))};\n" for name in names)
    cluster.as_superuser(member).psql(f'{statements}SELECT pg_reload_conf()')
