"""Loads the recovered database into the cluster and checks it. The copy stays closed until publication.py renames it."""
import contextlib
import json

from hapg_agent.cluster import Cluster
from hapg_agent.common.session import Session
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, Json
from hapg_agent.copying import comparison, sequences
from hapg_agent.copying.sessions import as_option, canonical
from hapg_agent.database import catalog_flags, extensions, large_objects, live, omissions, requirements, revoked, row_security, script
from hapg_agent.database import workspace
from hapg_agent.database.differences import Differences
from hapg_agent.database.maintenance import Maintenance
from hapg_agent.database.owners import Owners
from hapg_agent.database.pace import Pace
from hapg_agent.database.properties import Properties
from hapg_agent.database.schema import Schema
from hapg_agent.database.settings import Settings
from hapg_agent.database.source import THIS, connect, inside
from hapg_agent.database.space import Watch
from hapg_agent.database.staging import Staging
from hapg_agent.database.tables import Tables
from hapg_agent.database.workspace import activity
from hapg_agent.declared import Change


def load(cluster: Cluster, reserve: int, database: str, revocations: list[Change]) -> Json:
    """Replaces the copy of an earlier attempt."""
    workspace.hold()
    leader = cluster.writable_leader().with_options('lock_timeout=0')
    live.drop_staging(leader)
    live.require_free_names(leader)
    watch = Watch(cluster, leader, reserve)
    try:
        with workspace.server(cluster.superuser).running() as server, connect(leader) as outside:
            with watch.running(), contextlib.ExitStack() as sessions:
                result = copy(inside(server), leader, outside, sessions, database, revocations)
            outside.run(live.MARK_COMPLETE)
            return result | {'unwatched': watch.unknown}
    except Exception:
        # If the leader is lost, the next attempt drops the copy.
        with contextlib.suppress(Failure):
            live.drop_staging(leader)
        raise


def copy(
    recovered: Endpoint, leader: Endpoint, outside: Session, sessions: contextlib.ExitStack, database: str, revocations: list[Change],
) -> Json:
    source = sessions.enter_context(connect(recovered))
    requirements.check(source, outside)
    settings, pace = Settings(source, outside), Pace(outside)
    # Money can be parsed only in the locale that printed it.
    locale = canonical(outside, 'lc_monetary', settings.values.get('lc_monetary', outside.value('SHOW lc_monetary'))) or 'C'
    source.adopt({'lc_monetary': locale})
    recovered, leader = (e.replace(options=e.parameters['options'] + as_option('lc_monetary', locale)) for e in (recovered, leader))
    checks = json.loads(workspace.RECORD.read_text())['checks']
    with activity(lambda: 'creating the database and its extensions'):
        # pg_dump adds a NOT VALID constraint after the rows, so it cannot reject them.
        catalog_flags.set_validated(source, checks, False)
        before, after = script.dump(recovered, source.codec)
        catalog_flags.set_validated(source, checks, True)
        differences = Differences(source, before + after)
        staging = Staging(leader, outside, before[0].text.encode(source.codec).decode(), settings, sessions)
        extensions.install(source, staging, before, differences)
    admin, schema = staging.admin, Schema(source, staging, differences)
    tables, properties = Tables(source, recovered, staging, pace, differences), Properties(source, staging, before + after, differences)
    with staging.guarded():
        with activity(lambda: 'creating the schema'):
            properties.prepare_loader()
            staging.adopt_settings()
            schema.create_tables(before, tables.roots)
            staging.adopt_settings()
        with activity(lambda: f'copied {tables.progress}, {pace.copied >> 20} MB'):
            large_objects.copy(source, admin, pace, differences)
            tables.copy()
        with activity(lambda: 'building and checking indexes and constraints'):
            schema.create_indexes(after)
            tables.copy_remaining()
            maintenance = Maintenance(source, staging, checks + schema.unchecked, differences)
            maintenance.start(schema.postponed)
            properties.apply(schema.created)
            row_security.close_unprotected(source, admin, differences)
            names = sorted(set(sequences.names(source)).intersection(sequences.names(admin)))
            sequences.write(admin, list(positions := sequences.read(source, names)))
        owners = Owners(source, staging)
        with activity(lambda: 'building indexes on functions, and refreshing materialized views'), owners.working():
            with schema.completing(owners):
                maintenance.refresh(owners)
            maintenance.complete(owners)
            properties.complete()
    with activity(lambda: 'comparing the copy with the recovered database'):
        # A materialized view may have called nextval.
        sequences.write(admin, list(positions - sequences.read(admin, names)))
        catalog_flags.reset_default_privileges(admin)
        mismatches = list(comparison.compare(source, admin, comparison.CATALOGS - {'pg_event_trigger'}))
        revoked.apply(admin, database, revocations, differences)
        properties.create_event_triggers()
        for mismatch in [*mismatches, *comparison.compare(source, admin, {'pg_event_trigger'})]:
            if not (mismatch.is_extra and mismatch.subject.name.startswith(f'policy {row_security.POLICY} ')):
                differences.mismatched(mismatch)
        table_count, row_count = tables.compare()
        large_objects.compare(source, admin, differences)
        omissions.report(source, differences)
    return {'oid': admin.value(THIS), 'tables': table_count, 'rows': row_count, 'differences': differences.result()}
