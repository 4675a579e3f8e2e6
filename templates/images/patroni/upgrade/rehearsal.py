"""Upgrades a temporary copy of the schema. Unlike pg_upgrade --check alone, this finds objects that the new version cannot restore."""
import time
from pathlib import Path

import checks
import sql
from server import Server, new_server, old_server
from settings import Settings
from system import Failure, files, remove, run

OUTDATED = (
    "The new image's minor release is older than the running one, and cannot read the column versions (pg_attver) that PostgreSQL added "
    'in November 2026. Use a current minor release, for example with images.packageSource "pgdg".'
)


def copy_schema(leader: sql.Endpoint, copy: Server, dump: Path) -> None:
    """Binary upgrade mode reproduces the installed versions of extensions, and the large objects without their data."""
    common = ['--binary-upgrade', '--no-sync', '--lock-wait-timeout=30000', f'--file={dump}']
    with copy.running('-b -c fsync=off') as target:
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


def rehearse(settings: Settings, leader: sql.Endpoint, directory: Path) -> dict[str, object]:
    control = old_server(settings, directory).control()
    old, new = old_server(settings, directory, directory / 'old'), new_server(settings, directory)
    before = checks.dependencies(leader)
    old.create(control)
    new.create(control)
    copy_schema(leader, old, directory / 'dump')
    started = time.monotonic()
    old.upgrade_to(new)
    seconds = time.monotonic() - started
    with new.running('-c fsync=off') as upgraded:
        obstacles = checks.changed_collations(before, checks.dependencies(upgraded))
    size = sum(file.stat().st_size for file in files(directory))
    return {'obstacles': obstacles, 'seconds': seconds, 'bytes': size, 'collations': checks.digest(before)}


def check(settings: Settings, directory: Path) -> dict[str, object]:
    """The directory contains the old programs, and is deleted afterward."""
    leader = sql.old_leader(settings)
    try:
        if obstacles := checks.obstacles(settings, leader):
            return {'obstacles': obstacles}
        return {'warnings': checks.warnings(settings, leader), **rehearse(settings, leader, directory)}
    except Failure as failure:
        return {'obstacles': [OUTDATED if '"pg_attver"' in str(failure) else f'The trial upgrade of the schema failed: {failure}']}
    finally:
        remove(directory)
