"""Upgrades a temporary copy of the schema. Unlike pg_upgrade --check alone, this finds objects that the new version cannot restore."""
import time
from pathlib import Path

from hapg_agent.common.disk import files, remove
from hapg_agent.common.system import Failure, run
from hapg_agent.upgrade import checks, sql
from hapg_agent.upgrade.server import Server, new_server, old_server
from hapg_agent.upgrade.settings import Settings

OUTDATED = (
    "The new image's minor release is older than the running one, and cannot read the column versions (pg_attver) that PostgreSQL added "
    'in November 2026. Import into a second cluster instead: see "Upgrade with a second cluster" in docs/importing.md.'
)


def copy_schema(leader: sql.Connector, copy: Server, dump: Path) -> None:
    """Binary upgrade mode reproduces the installed versions of extensions, and the large objects without their data."""
    common = ['--binary-upgrade', '--no-sync', '--lock-wait-timeout=30000', f'--file={dump}']
    with copy.running('-b', '-cfsync=off') as target:
        run(copy.programs / 'pg_dumpall', *common, '--globals-only', '--no-role-passwords', environment=leader.environment)
        run(copy.programs / 'psql', '-Xq', '--set=ON_ERROR_STOP=1', '--dbname=postgres', '--file', dump, environment=target.environment)
        for database in leader.databases():
            source = {**leader.environment, 'PGDATABASE': database}
            run(copy.programs / 'pg_dump', *common, '--schema-only', '--no-subscriptions', '--format=custom', environment=source)
            replace = ['--clean'] if database in ('postgres', 'template1') else []
            run(
                copy.programs / 'pg_restore', '--create', *replace, '--exit-on-error',
                '--dbname', 'postgres' if database == 'template1' else 'template1', dump, environment=target.environment,
            )


def rehearse(settings: Settings, leader: sql.Connector, directory: Path) -> dict[str, object]:
    control = old_server(settings, directory).control()
    old, new = old_server(settings, directory, directory / 'old'), new_server(settings, directory)
    before = checks.dependencies(leader)
    old.create(control)
    new.create(control)
    copy_schema(leader, old, directory / 'dump')
    started = time.monotonic()
    old.upgrade_to(new)
    seconds = time.monotonic() - started
    with new.running('-cfsync=off'):
        obstacles = checks.changed_collations(before, checks.dependencies(new.endpoint))
    size = sum(file.stat().st_size for file in files(directory))
    return {'obstacles': obstacles, 'seconds': seconds, 'bytes': size, 'collations': checks.digest(before)}


def check(settings: Settings, directory: Path) -> dict[str, object]:
    """The directory contains the old programs, and is deleted afterward."""
    leader = sql.old_leader(settings)
    untried = {'warnings': [], 'seconds': 0, 'bytes': 0, 'collations': ''}
    try:
        if obstacles := checks.obstacles(settings, leader):
            return {**untried, 'obstacles': obstacles}
        return {'warnings': checks.warnings(settings, leader), **rehearse(settings, leader, directory)}
    except Failure as failure:
        reason = OUTDATED if '"pg_attver"' in str(failure) else f'The trial upgrade of the schema failed: {failure}'
        return {**untried, 'obstacles': [reason]}
    finally:
        remove(directory)
