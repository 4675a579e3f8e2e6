"""The differences between a database and its copy that can change results or access. The user must accept each one by its ID."""
import json
import re
from collections.abc import Iterator

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import describe
from hapg_agent.copying import catalog, comparison
from hapg_agent.importer import parameters, privileges, relay_check
from hapg_agent.importer.scope import RELATIONS, SCHEMAS
from hapg_agent.importer.settings import NAME, Database, Settings, listed
from hapg_agent.importer.sql import Server

# The import or the manifest changes these deliberately.
ADAPTED_CATALOGS = {'pg_database', 'pg_default_acl', 'pg_largeobject_metadata', 'pg_extension', 'pg_amop', 'pg_amproc'}
ADAPTED_PROPERTIES = 'owner', 'privileges', 'comment', 'reltablespace', 'relreplident', 'indisreplident', 'collcollate', 'collctype'
MAX_DEFINITIONS = 50
TRANSACTION_IDS = f"""
    WITH RECURSIVE types (id) AS (
        SELECT oid FROM pg_type WHERE typname IN ('xid', 'xid8', 'pg_snapshot', 'txid_snapshot') AND oid < 16384
        UNION SELECT oid FROM pg_type JOIN types ON id IN (typbasetype, typelem)
    ), calls (pattern) AS (VALUES ('txid_current|pg_current_xact_id|pg_current_snapshot'))
    SELECT format('%s.%I', attrelid::regclass, attname) FROM calls, pg_attribute JOIN ({RELATIONS}) c ON c.oid = attrelid
    LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE relkind IN ('r', 'p') AND NOT relispartition AND nspname <> 'hapostgres' AND attnum > 0
        AND (atttypid IN (TABLE types) OR pg_get_expr(adbin, adrelid) ~ pattern)
    UNION ALL SELECT oid::regprocedure::text FROM calls, pg_proc p WHERE CASE WHEN pronamespace IN ({SCHEMAS}) AND prokind IN ('f', 'p')
        AND pronamespace::regnamespace::text <> 'hapostgres' AND {catalog.not_of_extension('pg_proc', 'p.oid')}
        THEN coalesce(nullif(prosrc, ''), pg_get_functiondef(oid)) ~* pattern END"""

# An ID and a description.
Found = Iterator[tuple[str, str]]


def find(settings: Settings, source: Server, copy: Server, database: Database) -> dict[str, str]:
    found: dict[str, str] = {}
    with source.connect(database) as first, copy.connect(database) as second:
        for name, text in [
            *access(settings, database, first, second), *logins(settings, source, database, first), *locale(database, first, second),
            *settings_of(settings, source, copy, database), *definitions(database, first, second), *omissions(database, first),
        ]:
            # An ID must not need quotes on a command line.
            key = re.sub('[^A-Za-z0-9_.:]+', '-', name)
            found[key] = f"{found.get(key, '')} {text}".strip().encode(errors='replace').decode()
    return found


def access(settings: Settings, database: Database, source: Session, copy: Session) -> Found:
    for role, (gained, lost) in privileges.compare(source, copy, settings).items():
        parts = [f'{verb} {listed(names)}' for verb, names in (('gains', gained), ('loses', lost)) if names]
        owns = f'ownership of {privileges.DATABASE}' in gained + lost
        remedy = owner_lines(database, source) if owns else (
            "To avoid that, make the role's grants, schemas and memberships in the manifest match those at the source."
        )
        yield f'access:{database.name}:{role}', f"In {database.name}, the role {role} {', and '.join(parts)}. {remedy}"
    if definers := privileges.restricted_definers(source, copy, settings):
        yield f'definers:{database.name}', (
            f'In {database.name}, these views and SECURITY DEFINER functions no longer run as a superuser, so they may see fewer rows '
            f'or fail: {listed(definers)}. To avoid that, give them an owner at the source that has the privileges that they need.'
        )


def owner_lines(database: Database, source: Session) -> str:
    owner, can_login, is_replaced = source.run("""
        SELECT rolname, rolcanlogin, rolsuper OR rolname = 'postgres' FROM pg_database JOIN pg_roles r ON r.oid = datdba
        WHERE datname = current_database()""")[0]
    if owner == database.owner:
        return f'To avoid that, make the memberships in {owner} in the manifest match those at the source.'
    name = f"{database.name.replace('-', '_')[:57]}_owner" if is_replaced else owner
    role = json.dumps(name) if can_login and not is_replaced else f'{{ "name": {json.dumps(name)}, "login": false }}'
    return (
        f'At the source, {owner} owns the database. To keep the privileges, add the role and set the owner in "postgres":\n'
        f'  "roles": [{role}],\n  "databases": [{{ "name": "{database.name}", "owner": {json.dumps(name)} }}]\n'
    )


def logins(settings: Settings, source: Server, database: Database, session: Session) -> Found:
    for role in session.column(
        'SELECT rolname FROM pg_roles WHERE rolsuper AND rolcanlogin AND rolname <> ALL (%s)',
        [*settings.reserved_roles, settings.user, database.owner],
    ):
        yield f'superuser:{role}', f'The role {role} is no superuser in the cluster, so it can use only what it owns or was granted.'
    if rejected := [role for role in relay_check.predict(source, settings, database) if relay_check.WRONG_METHOD not in role]:
        yield f'logins:{database.name}', (
            f"The cluster admits every role that has the CONNECT privilege, but the source rejects these logins from the cluster's hosts: "
            f'{listed(rejected)}. If the source rejects a role from all hosts, revoke its CONNECT privilege there, and that of PUBLIC.'
        )


def locale(database: Database, source: Session, copy: Session) -> Found:
    def read(session: Session) -> tuple[str, str, str]:
        """Returns the provider, the locale of the sort order, and that of the case conversion."""
        facts = session.value('SELECT to_jsonb(d) FROM pg_database d WHERE datname = current_database()')
        if name := facts.get('datlocale') or facts.get('daticulocale'):
            return facts['datlocprovider'], f"{name} {facts.get('daticurules') or ''}".strip(), name
        return 'c', facts['datcollate'], facts['datctype']

    def plain(name: str) -> str:
        return name.lower().replace('posix', 'c').replace('-', '').replace('_', '')

    (provider, *old), (_, *new) = read(source), read(copy)
    if list(map(plain, old)) != list(map(plain, new)):
        name = json.dumps(re.sub('utf-?8$', 'UTF-8', old[0], flags=re.IGNORECASE).replace('POSIX', 'C'))
        lines = '"localeProvider": "icu", ' * (provider == 'i') + f'"locale": {name}'
        remedy = f'To keep it, set the locale in "postgres":\n  "databases": [{{ "name": "{database.name}", {lines} }}]\n'
        yield f'locale:{database.name}', (
            f"The locale of {database.name} changes from {'/'.join(dict.fromkeys(old))} to {'/'.join(dict.fromkeys(new))}, so text can "
            'sort and change case differently, and rows may not fit a partition whose bounds are text. ' + remedy * (old[0] == old[1])
        )


def settings_of(settings: Settings, source: Server, copy: Server, database: Database) -> Found:
    """A value in the manifest is the user's decision."""
    names = [name for name in parameters.names(source, copy) if name.lower() not in settings.declared(database)]
    present = parameters.read(copy, database, names)
    for name, value in parameters.read(source, database, names).items():
        if parameters.differ(value, present[name]):
            remedy = 'To add the locale to the image, set' if name.startswith('lc_') else 'To keep the value, set'
            yield f'parameter:{database.name}:{name}', (
                f"The source's {parameters.shown(name, value)} does not apply to {database.name} in the cluster. {remedy} {name} in the "
                "database's settings in the manifest."
            )


def definitions(database: Database, source: Session, copy: Session) -> Found:
    """The objects of PostgreSQL and of extensions depend on their versions, except for text search mappings."""
    try:
        mismatches = [
            found for found in comparison.compare(source, copy, comparison.CATALOGS - ADAPTED_CATALOGS, ADAPTED_PROPERTIES)
            if (found.subject.oid >= 16384 or 'mappings' in found.properties)
            and not (found.is_extra or found.subject.extension or NAME in found.subject.name)
        ]
    except Error as error:
        yield f'definitions:{database.name}', f'The definitions in {database.name} could not be compared: {describe(error)}.'
        return
    for found in mismatches[:MAX_DEFINITIONS]:
        yield f'definition:{database.name}:{found.subject.name}', (
            f'In {database.name}, the {found.subject.name} {found.text}. '
            'A dump cannot reproduce it, so change its definition at the source.'
        )
    if more := [found.subject.name for found in mismatches[MAX_DEFINITIONS:]]:
        yield f'definitions:{database.name}', f'In {database.name}, more objects differ: {listed(more)}.'


def omissions(database: Database, source: Session) -> Found:
    if users := source.column(TRANSACTION_IDS):
        yield f'transaction-ids:{database.name}', (
            f'Transaction IDs restart at a low value in the cluster, but {database.name} stores or reads them in {listed(users)}. '
            'A consumer that remembers the last ID would skip new rows, so renumber the stored IDs and its position before it starts again.'
        )
    if subscriptions := source.column("""
        SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database() AND subenabled"""):
        yield f'subscriptions:{database.name}', (
            f'The tables of {database.name} stop receiving changes, because subscriptions are not copied: {listed(subscriptions)}.'
        )
