"""The parameters on which the results of queries, and the values of indexes, generated columns and constraints can depend."""
from hapg_agent.common.session import Session
from hapg_agent.common.sql import quote
from hapg_agent.common.system import Failure
from hapg_agent.copying import catalog
from hapg_agent.copying.sessions import FORMATTING, canonical
from hapg_agent.importer.settings import Database, Settings, listed
from hapg_agent.importer.sql import Server

SYNONYMS = {'Etc/UTC': 'UTC', 'C.UTF-8': 'C', 'C.utf8': 'C', 'POSIX': 'C'}
# These affect only the applications' statements. The import's own sessions do not adopt them.
BEHAVIOR = [
    'search_path', 'default_transaction_isolation', 'default_transaction_deferrable', 'standard_conforming_strings', 'backslash_quote',
    'array_nulls', 'transform_null_equals', 'xmloption', 'row_security', 'lo_compat_privileges', 'quote_all_identifiers',
    'gin_fuzzy_search_limit',
]
# Only a superuser can list the custom parameters of the configuration files.
FOR_ALL_ROLES = "SELECT split_part(unnest(setconfig), '=', 1) FROM pg_db_role_setting WHERE setrole = 0 AND setdatabase = 0"
IN_FILES = 'SELECT name FROM pg_file_settings WHERE applied'
ADMINISTRATIVE = "SELECT name FROM pg_settings WHERE context <> 'user'"

# PostgreSQL does not verify that a function is as immutable as its author declares.
DEPENDENT = f"""
    SELECT DISTINCT pg_describe_object(classid, objid, objsubid) FROM pg_depend JOIN pg_proc p ON p.oid = refobjid
    WHERE refclassid = p.tableoid AND provolatile = 'i' AND {catalog.not_of_extension('pg_proc', 'p.oid')}
        AND classid IN ('pg_class'::regclass, 'pg_attrdef'::regclass)"""


def names(source: Server, cluster: Server) -> list[str]:
    """Includes the custom parameters of applications, and those of extensions that every role can set."""
    with source.connect() as first, cluster.connect() as second:
        configured = {*first.column(FOR_ALL_ROLES), *(first.column(IN_FILES) if first.is_superuser else [])}
        configured -= {*first.column(ADMINISTRATIVE), *second.column(ADMINISTRATIVE)}
    return FORMATTING + BEHAVIOR + sorted(name for name in configured if '.' in name and not name.startswith('hapostgres_'))


def read(server: Server, database: Database, wanted: list[str] = FORMATTING) -> dict[str, str]:
    """Ignores the settings of the import's own role, if the values that they override can be read."""
    with server.connect(database, options='-c role=none') as session:
        session.run('SET search_path = pg_catalog, pg_temp; SET standard_conforming_strings = on')
        # SHOW would return those values, and the DateStyle that psycopg2 sets when it connects.
        values = dict(session.run(
            "SELECT name, coalesce(reset_val, current_setting(name, true), '') FROM unnest(%s) name LEFT JOIN pg_settings USING (name)",
            wanted,
        ))
        stored = session.run("""
            SELECT setrole = 0, unnest(setconfig) FROM pg_db_role_setting
            WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
                AND (setrole = 0 OR pg_get_userbyid(setrole) = session_user) ORDER BY setdatabase""")
        common, own = (dict(setting.split('=', 1) for is_common, setting in stored if is_common == kind) for kind in (True, False))
        for name in own.keys() & values.keys():
            if name in common:
                values[name] = common[name]
            elif session.is_superuser and '.' not in name:
                values[name] = session.value("""
                    SELECT coalesce((SELECT setting FROM pg_file_settings WHERE applied AND lower(name) = lower(s.name) LIMIT 1), boot_val,
                        reset_val) FROM pg_settings s WHERE name = %s""", name)
    return values


def differ(one: str, other: str) -> bool:
    return SYNONYMS.get(one, one) != SYNONYMS.get(other, other)


def shown(name: str, value: str) -> str:
    """A custom parameter may contain a secret."""
    return name if '.' in name else f"{name} = '{value}'"


def store(cluster: Session, database: Database, name: str, value: str) -> None:
    subject = f'ALTER DATABASE {quote(database.name)} SET {quote(name)}'
    if name == 'search_path':
        # As a literal, the list would become the name of one schema.
        cluster.run(f"SELECT set_config('search_path', {cluster.literal(value)}, true); {subject} FROM CURRENT")
    else:
        cluster.run(f'{subject} = {cluster.literal(value)}')


def copy(source: Server, cluster: Server, settings: Settings, database: Database) -> tuple[dict[str, str], list[str]]:
    """Makes the source's values the defaults of the new database. Returns the values that the import's sessions adopt, and notes."""
    compared = names(source, cluster)
    values, present, declared = read(source, database, compared), read(cluster, database, compared), settings.declared(database)
    stored, overridden = {}, {}
    with cluster.connect() as session:
        for name, value in list(values.items()):
            wanted = declared.get(name.lower())
            if not (name.startswith('lc_') or name == 'TimeZone') or (value != 'localtime' and canonical(session, name, value)):
                if wanted is None and differ(value, present[name]):
                    store(session, database, name, value)
                    stored[name] = shown(name, value)
                elif wanted is not None and differ(*(canonical(session, name, text) or text for text in (value, wanted))):
                    overridden[name] = shown(name, value)
            elif name == 'TimeZone':
                raise Failure(f'the cluster has no {shown(name, value)}. At the source, set it to a name such as Europe/Berlin')
            else:
                del values[name]
    with source.connect(database) as session:
        if (formats := [overridden[name] for name in FORMATTING if name in overridden]) and (dependent := session.column(DEPENDENT)):
            raise Failure(
                f"the manifest overrides {listed(formats)}, which can change the values of {listed(dependent)}. "
                "Use the source's values in the manifest"
            )
    notes = {
        f"The source's parameters become settings of {database.name}": stored,
        f"The manifest overrides the source's parameters in {database.name}": overridden,
    }
    adopted = {name: value for name, value in values.items() if name in FORMATTING}
    return adopted, [f'{text}: {listed(found.values())}.' for text, found in notes.items() if found]
