"""The work after the new version has started."""
import os
import time

from hapg_agent.common.etcd import Unavailable
from hapg_agent.common.session import Error
from hapg_agent.common.system import Failure, run, tail, wait_until
from hapg_agent.upgrade import sql
from hapg_agent.upgrade.settings import Settings, log
from hapg_agent.upgrade.store import Phase, Store

# The checks have rejected every index that a changed collation would affect.
REFRESH_COLLATIONS = '''
SELECT format('ALTER DATABASE %I REFRESH COLLATION VERSION', datname) FROM pg_database
WHERE datname = current_database() AND datcollversion <> pg_database_collation_actual_version(oid)
UNION ALL SELECT format('ALTER COLLATION %s.%I REFRESH VERSION', collnamespace::regnamespace, collname) FROM pg_collation
WHERE CASE WHEN oid >= 16384 THEN collversion <> pg_collation_actual_version(oid) END
'''

# Returns each update with the parameters of its check.
UPDATE_EXTENSIONS = '''
SELECT format('ALTER EXTENSION %%I UPDATE', name),
  format($$SET LOCAL new_extension.name = %%L; SET LOCAL new_extension.schema = %%L; SET LOCAL new_extension.version = '';$$, name, nspname)
FROM pg_available_extensions JOIN pg_extension e ON extname = name JOIN pg_namespace n ON n.oid = extnamespace
WHERE installed_version <> default_version AND name <> ALL (%s) ORDER BY e.oid
'''

# The SQLSTATE with which the check rejects a script that could execute code of another role.
UNSAFE_SCRIPT = 'ZH001'


def wait(settings: Settings) -> None:
    """Waits until the new version can commit, then replaces the temporary settings of the switch."""
    store = Store(settings)
    status = ''
    # Before the commit, a failure returns the cluster to the old version, which is better than a long outage.
    limit = 60 + 3 * settings.trial_seconds
    started = time.monotonic()

    def serves() -> bool:
        nonlocal status
        try:
            state = store.read()
            if state['phase'] == Phase.FAILED:
                raise Failure(state['error'])
            status = f'{settings.leader} has not completed pg_upgrade'
            if state['phase'] != Phase.COMMITTED:
                if time.monotonic() - started > limit:
                    raise Failure(f'{status} within {limit:.0f} s')
                return False
            status = 'no replica is synchronous'
            with sql.new_leader(settings).connect() as leader:
                synchronous = leader.column("SELECT application_name FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')")
            return not settings.new_configuration['synchronous_mode'] or any(name in store.patroni('sync') for name in synchronous)
        except (Unavailable, Error) as error:
            status = tail(str(error))
            return False

    if not wait_until(serves, settings.timeout + 2 * settings.trial_seconds, 1):
        raise Failure(f'version {settings.new_version} is not ready after {time.monotonic() - started:.0f} s: {status}')
    store.advance((Phase.COMMITTED,), Phase.COMMITTED, store.configure(settings.new_configuration))


def analyze(settings: Settings) -> None:
    """From version 18, pg_upgrade preserves most statistics. Before that, the first stage gives the planner quick estimates."""
    leader = sql.new_leader(settings)
    # The second pass restores the row counts that trigger autovacuum, which pg_upgrade does not preserve.
    passes = [['--analyze-only', '--missing-stats-only'], ['--analyze-only']] if settings.new_version >= 18 else [['--analyze-in-stages']]
    for options in passes:
        run('vacuumdb', '--all', *options, f'--jobs={min(os.cpu_count() or 1, 4)}', environment=leader.environment)
    # Neither vacuumdb nor autovacuum analyzes partitioned tables.
    for _, session in leader.sessions():
        for table in session.column(
            """SELECT oid::regclass::text FROM pg_class c WHERE relkind = 'p' AND NOT relispartition AND relpersistence <> 't'
               AND NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = c.oid)"""
        ):
            session.run(f'ANALYZE {table}')


def update_catalogs(settings: Settings) -> None:
    errors = []
    for database, session in sql.new_leader(settings).sessions():
        # A statement that waits for a lock blocks later queries on the same object.
        session.run("SET lock_timeout = '5s'")
        pinned = settings.pinned_extensions.get(database, [])
        updates = [(statement, '') for statement in session.column(REFRESH_COLLATIONS)]
        updates += [(statement, parameters + settings.extension_check) for statement, parameters in session.run(UPDATE_EXTENSIONS, pinned)]
        for statement, check in updates:
            try:
                # One query is one transaction, so the check's locks are held during the update.
                session.run(f'{check}\n{statement}')
            except Error as error:
                if error.pgcode == UNSAFE_SCRIPT:
                    log(f"skipped {statement}: {error.diag.message_primary}. Then set the extension's version in the manifest")
                else:
                    errors.append(f'{statement} failed in database {database}: {tail(str(error))}')
    if errors:
        raise Failure('; '.join(errors))
