"""Loads the recovered database into the cluster and checks it. The copy stays closed until publication.py renames it."""
import contextlib
import json

from hapg_agent.cluster import Cluster
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, Json
from hapg_agent.database import inventory, live, remainder, script, workspace
from hapg_agent.database.pace import Pace
from hapg_agent.database.rows import Rows
from hapg_agent.database.schema import Schema
from hapg_agent.database.source import connect, inside
from hapg_agent.database.staging import Staging
from hapg_agent.database.views import Views
from hapg_agent.database.workspace import activity
from hapg_agent.importer.parameters import NAMES, canonical
from hapg_agent.importer.sql import as_option
from hapg_agent.postgres.session import Session

# The settings of the owner's sessions. A later row overrides an earlier one.
SETTINGS = """
    SELECT unnest(setconfig) FROM pg_db_role_setting, pg_database d
    WHERE datname = current_database() AND setdatabase IN (0, d.oid) AND setrole IN (0, datdba) ORDER BY setrole, setdatabase"""
MAX_WARNINGS = 50


def load(cluster: Cluster, reserve: int) -> Json:
    """Replaces the copy of an earlier attempt."""
    workspace.hold()
    leader = cluster.leader().with_options('lock_timeout=0')
    live.drop_staging(leader)
    try:
        with workspace.server(cluster.superuser).running() as server, connect(leader) as outside:
            with contextlib.ExitStack() as sessions:
                result = copy(inside(server), leader, outside, Pace(outside, reserve), sessions)
            # While the role exists, the copy is incomplete.
            live.drop_loader(leader)
            return result
    except Exception:
        # If the leader is lost, the next attempt drops the copy.
        with contextlib.suppress(Failure):
            live.drop_staging(leader)
        raise


def copy(recovered: Endpoint, leader: Endpoint, outside: Session, pace: Pace, sessions: contextlib.ExitStack) -> Json:
    source = sessions.enter_context(connect(recovered))
    inventory.check_requirements(source, outside)
    settings = dict(setting.split('=', 1) for setting in source.column(SETTINGS))
    # Money can be parsed only in the locale that printed it.
    locale = canonical(outside, 'lc_monetary', settings.get('lc_monetary', outside.value('SHOW lc_monetary'))) or 'C'
    source.adopt({'lc_monetary': locale})
    recovered, leader = (e.replace(options=e.parameters['options'] + as_option('lc_monetary', locale)) for e in (recovered, leader))
    warnings: list[str] = []
    with activity(lambda: 'creating the database and its extensions'):
        before, after = script.dump(recovered, source.codec)
        staging = Staging(leader, outside, before[0].text, sessions)
        owner = source.value('SELECT datdba::regrole::text FROM pg_database WHERE datname = current_database()')
        staging.search_path = (settings.get('search_path', '"$user", public') or 'pg_temp').replace('"$user"', owner)
        schema = Schema(source, staging, before + after, warnings)
        schema.install_extensions()
    rows, views = Rows(source, staging), Views(source, staging, warnings)
    with staging.guarded():
        with activity(lambda: 'creating the schema'):
            schema.create(before)
        staging.settings = {name: settings[name] for name in NAMES if name in settings and canonical(staging.admin, name, settings[name])}
        with activity(lambda: f'copied {rows.progress}, {pace.copied >> 20} MB'):
            remainder.copy_large_objects(source, staging.admin, pace)
            rows.copy(recovered, pace)
        with activity(lambda: 'building indexes, constraints and statistics'):
            schema.create(after)
            schema.validate(json.loads(workspace.RECORD.read_text())['validations'])
            views.refresh_as_loader()
            schema.analyze()
        with activity(lambda: 'comparing the copy with the recovered database'):
            schema.transfer()
            remainder.copy_sequences(source, staging.admin)
            inventory.compare(source, staging.admin, warnings)
            tables, count = rows.compare(warnings)
        with activity(lambda: 'refreshing materialized views'):
            views.refresh_as_owners()
    schema.create_event_triggers()
    if len(warnings) > MAX_WARNINGS:
        warnings[MAX_WARNINGS:] = [f'{len(warnings) - MAX_WARNINGS} more warnings are not shown']
    return {'oid': staging.admin.value(inventory.THIS), 'tables': tables, 'rows': count, 'warnings': warnings}
