"""Recovers a private copy that contains the files of only one database."""
import dataclasses
import difflib
import json
import os
import re
import tempfile
from pathlib import Path

from hapg_agent.cluster import Cluster
from hapg_agent.common import disk, pgbackrest
from hapg_agent.common.recovery import Recovery
from hapg_agent.common.system import Failure, Json, execute, run
from hapg_agent.common.wal import position
from hapg_agent.database import source, workspace
from hapg_agent.database.workspace import DATA, RECORD, ROOT
from hapg_agent.restore import final_wal
from hapg_agent.restore.route import Route, fetch, replay
from hapg_agent.storage.directory import tablespaces

# This file marks a database whose files are zeroed, and contains its OID. CREATE DATABASE ... STRATEGY FILE_COPY copies it.
OMITTED = 'hapostgres_omitted'
LOG = ROOT / 'recovery.log'
# The connection limit that DROP DATABASE sets first.
INVALID = -2
DATABASES = """
    SELECT datname, oid::int8, ctid, datconnlimit, ARRAY(SELECT gid FROM pg_prepared_xacts WHERE database = datname) AS prepared
    FROM pg_database"""


def recover(cluster: Cluster, id: str, database: str, route: Route, included: list[int], omitted: list[int], reserve: int) -> Json:
    """A repeated request does not repeat a completed recovery."""
    workspace.hold()
    attempt = [id, disk.read(Path('/proc/sys/kernel/random/boot_id'))]
    # A record without checks is from release a732716b, which prepared the private copy differently.
    if (record := json.loads(disk.read(RECORD) or '{}')).get('attempt') == attempt and 'checks' in record:
        return record['result']
    warnings = []
    try:
        if route.kind != 'immediate':
            final_wal.switch(cluster)
    except Failure as failure:
        warnings.append(f'the last WAL could not be archived, so the most recent writes may be unreachable: {failure}')
    try:
        workspace.clear()
        with workspace.limited(reserve):
            time, prepared = reach(cluster.superuser, database, route, set(included), set(omitted))
        if prepared:
            warnings.append(f"these prepared transactions were not committed at the target, and are not restored: {', '.join(prepared)}")
        # After a clean shutdown, this aborts them. Those of the omitted databases could not be rolled back with SQL.
        for file in (DATA / 'pg_twophase').iterdir():
            file.unlink()
        # The links that replay_wal creates exist only in this container.
        for link in tablespaces(DATA):
            run('ln', '--symbolic', '--force', '--no-dereference', link.resolve(), link)
        with workspace.server(cluster.superuser).running() as endpoint:
            size, checks = source.prepare(endpoint, database, warnings)
    except Exception:
        workspace.clear()
        raise
    result = {'last_transaction': time or None, 'size': size, 'warnings': warnings}
    disk.write(RECORD, json.dumps({'attempt': attempt, 'result': result, 'checks': checks}))
    return result


def directories(oid: int) -> list[Path]:
    return [*DATA.glob(f'base/{oid}'), *DATA.glob(f'pg_tblspc/*/*/{oid}')]


def reach(superuser: str, name: str, route: Route, included: set[int], omitted: set[int]) -> tuple[str, list[str]]:
    """Returns the time of the last transaction, and the database's prepared transactions. Starts again if the WAL requires that."""
    inclusive = True
    while True:
        restore_files(route, included, omitted - included)
        server = Recovery(DATA, superuser)
        server.log = LOG
        try:
            time = replay_wal(server, route, inclusive)
            database = find(server, name)
            if database['datconnlimit'] == INVALID:
                route, inclusive = dataclasses.replace(route, kind='lsn', target=start_of_drop(server, database)), False
            elif needed := {int(oid) for path in directories(database['oid']) if (oid := disk.read(path / OMITTED))}:
                included |= needed
            else:
                if page := re.search(rf"WARNING:  (page \d+ of relation (global|\S+/{database['oid']})/.*)", disk.read(LOG)):
                    raise Failure(f'the WAL refers to an invalid page: {page[1]}', 'corrupt')
                server.stop()
                return time, database['prepared']
        finally:
            server.stop(immediately=True)
        workspace.clear()


def restore_files(route: Route, included: set[int], omitted: set[int]) -> None:
    DATA.mkdir(0o700)
    with workspace.activity(lambda: f'restoring the files of backup {route.backup}'):
        fetch(route, DATA, f'--tablespace-map-all={ROOT}/tablespaces', *(f'--db-include={oid}' for oid in included))
    for oid in omitted:
        for path in directories(oid):
            (path / OMITTED).write_text(str(oid))


def segments() -> list[str]:
    return sorted(set(re.findall(r'restored log file "([0-9A-F]{24})"', disk.read(LOG))))


def replay_wal(server: Recovery, route: Route, inclusive: bool) -> str:
    with workspace.activity(lambda: ' '.join(['replaying WAL', *segments()[-1:]])):
        while True:
            try:
                # The WAL also refers to the zeroed pages of the omitted databases.
                return replay(server, route, ignore_invalid_pages='on', recovery_target_inclusive=inclusive, **workspace.SETTINGS)
            except Failure:
                log = disk.read(LOG)
                if 'recovery ended before configured recovery target' in log:
                    last = ''.join(f' at {time}' for time in re.findall('last completed transaction was at log time (.*)', log))
                    raise Failure(f'the archived WAL ends{last} without reaching the target', 'target') from None
                missing = re.search(r'FATAL:  directory "(.*)" does not exist', log)
                if not missing or os.path.exists(missing[1]):
                    raise
            # A tablespace was created after the backup.
            location = Path(missing[1])
            location.parent.mkdir(parents=True, exist_ok=True)
            location.unlink(missing_ok=True)
            location.symlink_to(tempfile.mkdtemp(dir=ROOT))


def find(server: Recovery, name: str) -> Json:
    databases = {database['datname']: database for database in server.endpoint.records(DATABASES)}
    if name not in databases:
        similar = ', '.join(difflib.get_close_matches(name, databases, 5, 0))
        raise Failure(f'the database did not exist at the target. The most similar names at that point are {similar}', 'target')
    return databases[name]


def start_of_drop(server: Recovery, database: Json) -> str:
    """Recovery to a time stops at the next commit, but DROP DATABASE deletes the files before it commits."""
    ((end, relation),) = server.endpoint.rows("SELECT pg_last_wal_replay_lsn(), pg_relation_filenode('pg_database')")
    restored = segments()
    files = [ROOT / name for name in restored[-4:] if name[:8] == restored[-1][:8]]
    for file in files:
        if not pgbackrest.fetch_wal(file.name, file):
            raise Failure(f'WAL segment {file.name} is no longer in the archive')
    block, offset = re.findall(r'\d+', database['ctid'])
    # pg_waldump always reports an error at the end of the WAL.
    _, records, _ = execute('pg_waldump', '--rmgr=Heap', f'--relation=1664/0/{relation}', f'--block={block}', files[0], files[-1])
    marks = [lsn for lsn in re.findall(rf'lsn: (\S+), .* INPLACE off:? {offset}\b', records) if position(lsn) < position(end)]
    if not marks:
        raise Failure('DROP DATABASE had already started at the target', 'target')
    return marks[-1]
