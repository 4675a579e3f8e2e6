"""The parameters on which the values of indexes, generated columns and constraints can depend."""
from hapg_agent.common.sql import quote
from hapg_agent.common.system import Failure
from hapg_agent.copying import catalog
from hapg_agent.copying.sessions import FORMATTING, canonical
from hapg_agent.importer.settings import Database, Settings, listed
from hapg_agent.importer.sql import Server

SYNONYMS = {'Etc/UTC': 'UTC', 'C.UTF-8': 'C', 'C.utf8': 'C', 'POSIX': 'C'}

# PostgreSQL does not verify that a function is as immutable as its author declares.
DEPENDENT = f"""
    SELECT DISTINCT pg_describe_object(classid, objid, objsubid) FROM pg_depend JOIN pg_proc p ON p.oid = refobjid
    WHERE refclassid = p.tableoid AND provolatile = 'i' AND {catalog.not_of_extension('pg_proc', 'p.oid')}
        AND classid IN ('pg_class'::regclass, 'pg_attrdef'::regclass)"""


def read(server: Server, database: Database) -> dict[str, str]:
    """Ignores the settings of the import's own role, if the values that they override can be read."""
    with server.connect(database, options='-c search_path=pg_catalog,pg_temp -c role=none') as session:
        # SHOW would return the DateStyle that psycopg2 sets when it connects.
        values = dict(session.run('SELECT name, reset_val FROM pg_settings WHERE name = ANY (%s)', FORMATTING))
        stored = session.run("""
            SELECT setrole = 0, unnest(setconfig) FROM pg_db_role_setting
            WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
                AND (setrole = 0 OR pg_get_userbyid(setrole) = session_user) ORDER BY setdatabase""")
        common, own = (dict(setting.split('=', 1) for is_common, setting in stored if is_common == wanted) for wanted in (True, False))
        for name in own.keys() & values.keys():
            if name in common:
                values[name] = common[name]
            elif session.is_superuser:
                values[name] = session.value("""
                    SELECT coalesce((SELECT setting FROM pg_file_settings WHERE applied AND lower(name) = lower(s.name) LIMIT 1), boot_val,
                        reset_val) FROM pg_settings s WHERE name = %s""", name)
    return values


def differ(one: str, other: str) -> bool:
    return SYNONYMS.get(one, one) != SYNONYMS.get(other, other)


def copy(source: Server, cluster: Server, settings: Settings, database: Database) -> tuple[dict[str, str], list[str]]:
    """Makes the source's values the defaults of the new database. Returns the values that the cluster supports, and notes."""
    values, present, declared = read(source, database), read(cluster, database), settings.declared(database)
    stored, missing, overridden = [], [], []
    with cluster.connect() as session:
        for name, value in list(values.items()):
            assignment, wanted = f"{name} = '{value}'", declared.get(name.lower())
            if not (name.startswith('lc_') or name == 'TimeZone') or (value != 'localtime' and canonical(session, name, value)):
                if wanted is None and differ(value, present[name]):
                    session.run(f'ALTER DATABASE {quote(database.name)} SET {name} = {session.literal(value)}')
                    stored.append(assignment)
                elif wanted is not None and differ(*(canonical(session, name, text) or text for text in (value, wanted))):
                    overridden.append(assignment)
            elif name == 'TimeZone':
                raise Failure(f'the cluster has no {assignment}. At the source, set it to a name such as Europe/Berlin')
            else:
                del values[name]
                missing.append(assignment)
    with source.connect(database) as session:
        if overridden and (dependent := session.column(DEPENDENT)):
            raise Failure(
                f"the manifest overrides {listed(overridden)}, which can change the values of {listed(dependent)}. "
                "Use the source's values in the manifest"
            )
    notes = {
        f"The source's parameters become settings of {database.name}": stored,
        f"The manifest overrides the source's parameters in {database.name}": overridden,
        f'Money, numbers and dates may be formatted differently in {database.name}, because the image lacks the locales of': missing,
    }
    return values, [f'{text}: {listed(names)}.' for text, names in notes.items() if names]
