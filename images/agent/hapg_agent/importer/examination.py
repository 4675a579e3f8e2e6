"""Finds out what an import would do, and what prevents it. Changes nothing."""
import contextlib
import re
from pathlib import Path

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import describe
from hapg_agent.copying import catalog
from hapg_agent.declared import Change
from hapg_agent.importer import ownership, publisher, relay_check, roles, scope, trial, validity
from hapg_agent.importer.findings import Findings, add
from hapg_agent.importer.scope import RELATIONS, SCHEMAS
from hapg_agent.importer.settings import NAME, Database, Settings
from hapg_agent.importer.sql import Server

REMEDIES = {
    'password|authentication': 'Check importFrom.user and HAPOSTGRES_IMPORT_PASSWORD.',
    'does not support SSL': 'Enable TLS at the source. On a trusted network, you can set importFrom.allowUnencrypted instead.',
    'client certificate': 'Provide tls/import_client.crt and tls/import_client.key in the secrets directory.',
    'certificate': "Provide the source's CA as tls/import_ca.crt in the secrets directory, and use a host name that its certificate lists.",
    'pg_hba': "Allow the cluster's hosts in the source's pg_hba.conf.",
    'startup parameter': 'Connect to PostgreSQL directly, not through a pooler.',
    'database "': 'The import needs the CONNECT privilege on that database.',
    '': "Check importFrom.host and importFrom.port, and that the cluster's hosts can reach the source.",
}


def examine(
    settings: Settings, source: Server, cluster: Server | None, seconds: float, changes: list[Change] | None = None,
    superusers: list[str] | None = None,
) -> Findings:
    """Rows are checked for the given time. For the changes, see trial.check. An import that has already started passes its superusers."""
    found = Findings()
    try:
        if not 12 <= source.version <= settings.version:
            return Findings(obstacles=[
                f'The source runs PostgreSQL {source.version}. It must be at least 12 and at most postgres.version ({settings.version}).'
            ])
    except Error as error:
        remedy = next(remedy for pattern, remedy in REMEDIES.items() if re.search(pattern, str(error)))
        return Findings(obstacles=[f'Could not connect to the source: {describe(error)}. {remedy}'])
    with source.connect() as session:
        if session.value('SELECT pg_is_in_recovery()'):
            return Findings(obstacles=['The source is a replica. Set importFrom.host to the primary server.'])
        databases = [database for database in settings.databases if check_database(session, database, found)]
        check_server(session, source, databases, found)
        copied = check_roles(session, settings, found)
        is_superuser = session.is_superuser
        found.superusers = ownership.superusers(session, settings) if superusers is None else superusers
    without_identity: list[str] = []
    for database in databases:
        with source.connect(database) as session:
            check_contents(session, settings, database, found)
            check_owners(session, settings, database, found)
            without_identity += [f'{database.name}.{table}' for table in describe_tables(session, database, found)]
    if not found.obstacles:
        trial.check(settings, source, changes, found)
        validity.check(settings, source, seconds, found)
    if cluster:
        check_cluster(source, cluster, settings, copied, found)
    check_connections(source, len(settings.databases), found)
    describe_method(settings, is_superuser, without_identity, found)
    describe_routes(settings, source, databases, found)
    return found


def check_database(source: Session, database: Database, found: Findings) -> bool:
    name = database.source_name
    rows = source.run("""
        SELECT pg_encoding_to_char(encoding), pg_has_role(datdba, 'USAGE'),
            datallowconn AND has_database_privilege(oid, 'CONNECT')
        FROM pg_database d WHERE datname = %s""", name)
    for encoding, owns, connects in rows:
        if not (owns and connects):
            found.obstacles.append(f"The import's role must be able to connect to {name}, and must be a member of its owner.")
        elif encoding != database.encoding:
            found.obstacles.append(f'The encoding of {name} is {encoding}. Set that encoding for {database.name} in postgres.databases.')
        else:
            return True
        return False
    add(found.obstacles, f'The source has no database {name}. Its databases', source.column('SELECT datname FROM pg_database'))
    return False


def check_server(session: Session, source: Server, databases: list[Database], found: Findings) -> None:
    if (level := session.value('SHOW wal_level')) != 'logical':
        found.offline.append(f'wal_level is {level} at the source. Set it to logical, and restart the source.')
    for setting, view in ('max_replication_slots', 'pg_replication_slots'), ('max_wal_senders', 'pg_stat_replication'):
        # The comparison of checksums needs one more.
        if (needed := session.value(f'SELECT count(*) FROM {view}') + len(databases) + 1) > int(session.value(f'SHOW {setting}')):
            found.offline.append(f'{setting} is too low at the source. Raise it to at least {needed}.')
    try:
        for database in databases:
            source.replicate(database).connection.close()
    except Error as error:
        # A connection error has no SQLSTATE, so it counts as permanent only if the source's configuration explains it.
        if found.offline or not session.value('SELECT rolsuper OR rolreplication FROM pg_roles WHERE rolname = current_user'):
            found.offline.append(f'The source rejects replication connections: {describe(error)}.')
        else:
            found.obstacles.append(
                f'A replication connection to the source failed: {describe(error)}. Run the command again. '
                'For an offline import, use a role without SUPERUSER and REPLICATION.'
            )
    if (limit := session.value("SELECT current_setting('max_slot_wal_keep_size', true)")) not in (None, '-1'):
        found.notes.append(f'If the source writes more than {limit} of WAL (max_slot_wal_keep_size) during the copy, the copy fails.')
    add(
        found.obstacles, 'The source has prepared transactions that are older than a minute',
        session.column("SELECT gid FROM pg_prepared_xacts WHERE prepared < now() - interval '1 min'"), 'Commit them or roll them back.',
    )
    try:
        session.run('SET session_replication_role = replica')
        found.reversible = True
    except Error as error:
        if error.pgcode != '42501':
            raise


def check_connections(source: Server, databases: int, found: Findings) -> None:
    """A proxy's limit cannot be read, so the connections of a cutover are opened once."""
    needed = 3 * databases + 4
    with contextlib.ExitStack() as sessions:
        try:
            for _ in range(needed):
                sessions.enter_context(source.connect())
        except Error as error:
            found.obstacles.append(
                f'The import needs {needed} connections to the source: {describe(error)}. Raise the limit of the role, the server or its '
                'proxy. For HAPostgres, raise haproxy.maxConnectionsPerSource and haproxy.maxDirectConnections.'
            )


def check_roles(source: Session, settings: Settings, found: Findings) -> list[roles.Role]:
    copied = roles.read(source, settings)
    found.routes = roles.can_read_passwords(source) and any(role.verifier for role in copied)
    add(found.notes, 'These roles are copied', (role.name for role in copied))
    add(found.notes, 'These roles lose the SUPERUSER and REPLICATION attributes', (role.name for role in copied if role.is_privileged))
    add(found.notes, 'These memberships are not copied', (
        f'{member} in {group}' for member, group, *_ in roles.memberships(source, [role.name for role in copied])
        if group in settings.reserved_roles + roles.DANGEROUS
    ))
    add(
        found.notes, 'The passwords of these roles are not copied, because they are unreadable, absent or stored as MD5',
        (role.name for role in copied if role.can_login and not role.verifier),
        'Declare these roles in the manifest to give them passwords. They can use the poolers only after the cutover.',
    )
    add(
        found.notes, "The source's passwords replace those in the secrets directory for",
        (role.name for role in copied if role.verifier and role.name in settings.declared_roles and not roles.matches_secret(role)),
        "Commands that log in as these roles fail until you run 'secrets rotate ROLE' after the import.",
    )
    return copied


def check_contents(source: Session, settings: Settings, database: Database, found: Findings) -> None:
    def relations(condition: str) -> list[str]:
        return source.column(f'SELECT oid::regclass::text FROM ({RELATIONS}) c WHERE {condition}')

    name = database.source_name
    available = {path.stem for path in Path(f'/usr/share/postgresql/{settings.version}/extension').glob('*.control')}
    add(
        found.obstacles, f"The cluster's image lacks extensions of {name}",
        set(source.column('SELECT extname FROM pg_extension')) - available,
        f'Add them to the extensions of {database.name} in the manifest, or drop them at the source.',
    )
    if publisher.is_installed(source):
        found.obstacles.append(f'{name} has the schema {NAME} of another import. Finish that import, or remove it (docs/importing.md).')
    unreadable = relations("""relkind IN ('r', 'p', 'S') AND (
        row_security_active(oid) OR NOT has_table_privilege(oid, 'SELECT') OR NOT has_schema_privilege(relnamespace, 'USAGE'))""")
    unreadable += source.column("SELECT 'large object ' || oid FROM pg_largeobject_metadata WHERE NOT pg_has_role(lomowner, 'USAGE')")
    add(
        found.obstacles, f"The import's role cannot read all data of {name}", unreadable,
        'Make it a member of the owners. If row security is forced, it also needs BYPASSRLS.',
    )
    foreign = relations("relkind = 'r' AND condition IS NULL AND NOT pg_has_role(relowner, 'USAGE')")
    add(found.offline, f"The import's role cannot publish tables of {name}", foreign, 'Make it a member of their owners.')
    firing = relations("""oid IN (
        SELECT tgrelid FROM pg_trigger WHERE tgenabled IN ('A', 'R')
        UNION SELECT ev_class FROM pg_rewrite WHERE ev_enabled IN ('A', 'R'))""")
    add(found.offline, f'Triggers or rules of {name} would run again for replicated rows', firing, 'Enable them without ALWAYS or REPLICA.')
    add(
        found.offline, f"Publications of {name} would send the import's own tables to their subscribers",
        source.column('SELECT pubname FROM pg_publication WHERE puballtables'), 'Recreate them without FOR ALL TABLES.',
    )
    add(
        found.notes, f"The cluster's superuser will own event triggers of {name}", source.column('SELECT evtname FROM pg_event_trigger'),
        'If one writes to a table, disable it until the import is finished.',
    )
    found.reversible &= not foreign and not firing
    add(found.notes, f'Members have no egress, so foreign tables of {name} cannot reach other servers', relations("relkind = 'f'"))
    slots = source.column('SELECT slot_name FROM pg_replication_slots WHERE database = current_database()')
    add(found.notes, f'Replication slots of {name} are not copied', slots)
    add(found.notes, f'Types of {name} get new OIDs', source.column(f"""
        SELECT oid::regtype::text FROM pg_type WHERE typnamespace IN ({SCHEMAS}) AND typtype <> 'd'
            AND oid IN (SELECT atttypid FROM pg_attribute JOIN ({RELATIONS}) c ON c.oid = attrelid WHERE relkind = 'r')
        """), 'After the cutover, restart applications whose driver caches types, such as Npgsql.')


def check_owners(source: Session, settings: Settings, database: Database, found: Findings) -> None:
    name, replaced = database.source_name, ownership.replaced(found.superusers, settings, database)
    heir = ownership.heir(source, ownership.with_objects(source, replaced), database)
    add(found.notes, f"{heir} will own the objects of the source's superuser in {name}", ownership.objects(source, replaced))
    add(
        found.notes, f"The cluster's system roles will own objects of {name}, and applications cannot log in as those",
        ownership.objects(source, [role for role in settings.reserved_roles if role not in replaced]),
        'Change their owner at the source, or declare grants in the manifest.',
    )
    if settings.superuser in replaced:
        return
    add(found.obstacles, f'Objects of {name} would run with superuser rights, which their owner lacks at the source', source.column(f"""
        WITH owner AS (SELECT oid FROM pg_roles WHERE rolname = %s AND NOT rolsuper)
        SELECT oid::regclass::text FROM ({RELATIONS}) c WHERE relkind IN ('v', 'm') AND relowner IN (TABLE owner)
        UNION SELECT oid::regprocedure::text FROM pg_proc p
        WHERE prosecdef AND proowner IN (TABLE owner) AND {catalog.not_of_extension('pg_proc', 'p.oid')}
        """, settings.superuser), 'Give them another owner.')


def describe_tables(source: Session, database: Database, found: Findings) -> list[str]:
    """Returns the tables that need a replica identity."""
    tables = scope.tables(source)
    size, pretty, sequences, views, objects, object_size = source.run(f"""
        SELECT pg_database_size(current_database()), pg_size_pretty(pg_database_size(current_database())),
            count(*) FILTER (WHERE relkind = 'S'), count(*) FILTER (WHERE relkind = 'm'),
            (SELECT count(*) FROM pg_largeobject_metadata), pg_table_size('pg_largeobject')
        FROM ({RELATIONS}) c""")[0]
    found.bytes += size
    found.contents[database.name] = (
        f'{pretty}; tables: {len(tables)}, sequences: {sequences}, materialized views: {views}, large objects: {objects}'
    )
    remainder = [table for table in tables if not table.streamed]
    megabytes = (object_size + sum(table.size for table in remainder)) / 2 ** 20
    add(
        found.notes, f'Logical replication omits {megabytes:.1f} MB of {database.name}, which the cutover reads while writes are paused',
        [table.name for table in remainder] + ['large objects'] * bool(objects),
    )
    return [table.name for table in tables if table.lacks_identity]


def check_cluster(source: Server, cluster: Server, settings: Settings, copied: list[roles.Role], found: Findings) -> None:
    with source.connect() as origin, cluster.connect() as session:
        existing = session.column('SELECT datname FROM pg_database')
        shared = roles.read_shared(session, settings)
        found.notes += roles.describe_shared(origin, session, [role.name for role in copied], shared)
        in_use = dict(session.run("SELECT rolname, rolpassword FROM pg_authid WHERE rolpassword <> '' AND rolname = ANY (%s)", shared))
    add(
        found.obstacles, "Roles that use the cluster's other databases have different passwords at the source",
        (r.name for r in copied if r.verifier and in_use.get(r.name, r.verifier) != r.verifier and not roles.matches_secret(r)),
        'Rename them, or give them the same password on both sides.',
    )
    for database in settings.databases:
        if database.name in existing:
            found.obstacles += occupied(cluster, database)


def occupied(cluster: Server, database: Database) -> list[str]:
    obstacles: list[str] = []
    with cluster.connect(database) as session:
        add(
            obstacles, f'Database {database.name} is not empty in the cluster', scope.contents(session),
            'Import into a new database. If it has already been imported, remove importFrom from the manifest.',
        )
    return obstacles


def describe_method(settings: Settings, is_superuser: bool, without_identity: list[str], found: Findings) -> None:
    if found.offline:
        found.notes.append("The import is OFFLINE: 'deploy' makes a trial copy, and 'promote' stops writes for a second, complete copy.")
    else:
        found.notes.append(
            f'At the source, each database gets a schema, a publication and a replication slot ({NAME}) until the import ends. '
            + ('Event triggers block schema changes.' if is_superuser else 'A schema change requires a new copy.')
        )
        add(found.notes, 'At the source, these tables are locked briefly and get REPLICA IDENTITY FULL', without_identity)
    found.notes.append("'promote' disconnects the clients of these databases at the source, which then rejects all connections to them.")
    found.notes.append(
        "The cutover cannot be rolled back. That requires the rights to set session_replication_role and write all tables at the source."
        if not found.reversible else 'After the cutover, writes are replicated back to the source for a rollback.'
        if settings.logical_wal and not found.offline else 'A rollback after the cutover stops writes while it copies the changed tables. '
        'Reverse replication requires an online import, and wal_level logical in postgres.parameters.'
    )


def describe_routes(settings: Settings, source: Server, databases: list[Database], found: Findings) -> None:
    if settings.allow_unencrypted:
        found.notes.append("With importFrom.allowUnencrypted, the source's identity is not verified, and its data may be sent unencrypted.")
    if not found.routes:
        found.notes.append('Applications can connect to the cluster only after the cutover, because no password verifier can be copied.')
    elif rejected := [role for database in databases for role in relay_check.predict(source, settings, database)]:
        add(
            found.notes, 'These roles cannot use the poolers before the cutover, because the source rejects the relay', rejected,
            "Keep their applications at the source, or admit the cluster's hosts in its pg_hba.conf.",
        )
    else:
        found.notes.append("Until the cutover, the poolers route these databases to the source. 'deploy' tests that route.")
