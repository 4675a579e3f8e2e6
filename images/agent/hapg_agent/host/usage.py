"""Reads what the health checks have recorded with shared/record-usage.sh. Each member lists the records of its own host."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Json, read_each

# The slowest health check runs every 30 s.
RECORDS = r'''
SELECT DISTINCT ON (field[1]) field[1] AS service, field[3]::float8 / 10 AS cpu_percent, field[4]::float8 AS memory
FROM pg_ls_dir('/run/hapg-usage') name, regexp_match(name, '^([^,]+),([0-9]+),([0-9]+)?,([0-9]+)$') field
WHERE abs(extract(epoch FROM now()) - field[2]::numeric) < 45
ORDER BY field[1], field[2] DESC
'''


def read(cluster: Cluster) -> Json:
    return read_each(lambda member: cluster.as_superuser(member).records(RECORDS, timeout=5), cluster.members)
