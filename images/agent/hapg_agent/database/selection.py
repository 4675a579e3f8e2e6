"""Selects the backup, and estimates the size of the database and of the private copy."""
import collections
import json
import re
import subprocess

from hapg_agent.cluster import Cluster
from hapg_agent.common import pgbackrest
from hapg_agent.common.system import Failure, Json, tail
from hapg_agent.common.wal import SEGMENT, segment_of
from hapg_agent.repository import contents, recovery_path
from hapg_agent.restore.selection import choose, refuse

# pgBackRest always restores these.
SYSTEM = ('postgres', 'template0', 'template1')
FIRST_USER_OID = 16384
PRESENT = {'time': 'now()', 'lsn': 'pg_current_wal_insert_lsn()'}


class Manifest:
    """A backup's list of files. `pgbackrest info` does not report the size of a database."""

    def __init__(self, label: str) -> None:
        self.databases: dict[str, int] = {}
        # The files outside any database have the OID 0.
        self.sizes: dict[int, int] = collections.defaultdict(int)
        command = (*pgbackrest.QUIET, 'repo-get', contents.manifest_path(label))
        with pgbackrest.start(*command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, errors='replace') as process:
            assert process.stdout and process.stderr
            for line in process.stdout:
                if found := re.match(r'(.*)=\{"db-id":(\d+),', line):
                    self.databases[found[1]] = int(found[2])
                elif found := re.match(r'(?:(?:pg_data/base|pg_tblspc/\d+/\w+)/(\d+)|pg_data)/.*"size":(\d+)', line):
                    self.sizes[int(found[1] or 0)] += int(found[2])
                elif line.startswith('backup-archive-start='):
                    self.first_wal: str = json.loads(line.partition('=')[2])
            error = process.stderr.read()
        if process.returncode or not self.databases:
            raise Failure(f'the list of files in backup {label} could not be read: {tail(error, 3)}')


def select(cluster: Cluster, database: str, kind: str, target: str, backup: str, corrupt: list[str]) -> Json:
    leader = cluster.leader()
    if kind in PRESENT and (present := leader.column(f"SELECT p FROM {PRESENT[kind]} p WHERE p < :'target'", target=target)):
        refusal = refuse(f'{target} is in the future: the leader is at {present[0]}', 'Choose an earlier target.')
        return {'selection': refusal, 'contents': None}
    selection = choose(kind, target, backup, corrupt, partial=True)
    if not (path := selection['path']):
        return {'selection': selection, 'contents': None}
    pgbackrest.use_repository(path['number'])
    manifest = Manifest(path['backup'])
    sizes = manifest.sizes
    live = leader.records("SELECT oid::int8, pg_database_size(oid) AS size FROM pg_database WHERE datname = :'name'", name=database)
    # If the database was renamed between the backup and the target, the recovery corrects this choice.
    oid = manifest.databases.get(database) or (live[0]['oid'] if live else -1)
    optional = {other for other in sizes if other >= FIRST_USER_OID} - {manifest.databases.get(name) for name in SYSTEM}
    # If no database is included, pgBackRest restores all of them.
    included = {oid} & optional or set(sorted(optional & set(manifest.databases.values()), key=sizes.__getitem__)[:1])
    size = sizes.get(oid) or (live[0]['size'] if live else None)
    wal = min((segment_of(path['newest']) - segment_of(manifest.first_wal) + 1) * SEGMENT, recovery_path.KEPT_WAL)
    others = sum(sizes[other] for other in sizes.keys() - (optional - included) - {oid})
    return {'selection': selection, 'contents': {
        'included': sorted(included), 'omitted': sorted(optional - included), 'size': size, 'private_size': (size or 0) + others + wal,
    }}
