"""What prevents an upgrade of the running cluster, and what the upgrade does not preserve."""
import hashlib
from collections.abc import Iterable

from hapg_agent.upgrade import text_search
from hapg_agent.upgrade.settings import Settings
from hapg_agent.upgrade.sql import Connector

OBSTACLES = {
    'SELECT gid FROM pg_prepared_xacts':
        'There are prepared transactions: {}. Commit them or roll them back.',
    "SELECT spcname FROM pg_tablespace WHERE spcname NOT IN ('pg_default', 'pg_global')":
        'Tablespaces cannot be relinked: {}. Move their objects to pg_default, and drop them.',
    "SELECT datname FROM pg_database WHERE datallowconn = (datname = 'template0') OR datconnlimit = -2":
        'pg_upgrade requires that all databases except template0 accept connections. Set ALLOW_CONNECTIONS for, or drop: {}.',
    "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' AND wal_status = 'lost'":
        'There are invalidated logical slots: {}. Drop them.',
    "SELECT subname FROM pg_subscription WHERE current_setting('server_version_num')::int < 170000":
        'pg_upgrade does not preserve the state of subscriptions in this version: {}. Drop them, and create them again afterward.',
}

FOLDED_KEYS = (
    'With the locale of their database, version 18 folds case differently for text search, pg_trgm and ltree, which can corrupt these '
    'indexes or partition keys: {}. Drop the indexes, and create them again after the upgrade. Change the partition keys.'
)
FOLDED_VALUES = (
    'Version 18 folds case differently for text search, so searches can miss stored values such as tsvector columns. Recompute or refresh '
    'these after the upgrade: {}.'
)

# Indexes and partition keys with the versions of their collations. A key can also use a collation in an expression, in a predicate, in a
# component of its type, or to order jsonb strings. The OID of the default collation is 100.
DEPENDENCIES = '''
WITH RECURSIVE keys(relation, collations, expressions) AS (
  SELECT indexrelid, indcollation, concat(indexprs, indpred) FROM pg_index WHERE indexrelid >= 16384
  UNION ALL SELECT partrelid, partcollation, partexprs::text FROM pg_partitioned_table
), types(relation, type, id) AS (
  SELECT attrelid, atttypid, 0::oid FROM pg_attribute JOIN pg_index ON indexrelid = attrelid WHERE attrelid >= 16384
  UNION SELECT relation, part.* FROM types JOIN pg_type t ON t.oid = type, LATERAL (
    SELECT atttypid, attcollation FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0
    UNION ALL SELECT rngsubtype, rngcollation FROM pg_range WHERE type IN (rngtypid, rngmultitypid)
    UNION ALL SELECT greatest(typelem, typbasetype), CASE WHEN typname IN ('jsonb', 'citext') THEN 100 ELSE 0 END
  ) part
), used(relation, id) AS (
  SELECT relation, unnest(collations) FROM keys
  UNION SELECT relation, (regexp_matches(expressions, ':inputcollid ([0-9]+)', 'g'))[1]::oid FROM keys
  UNION SELECT relation, id FROM types
)
SELECT relation::regclass::text, collname,
  CASE collprovider WHEN 'd' THEN datcollversion ELSE collversion END,
  CASE collprovider WHEN 'd' THEN pg_database_collation_actual_version(d.oid) ELSE pg_collation_actual_version(c.oid) END
FROM used JOIN pg_collation c ON c.oid = id JOIN pg_class r ON r.oid = relation, pg_database d
WHERE datname = current_database() AND relpersistence <> 't'
  AND CASE collprovider WHEN 'd' THEN datlocprovider ELSE collprovider END <> 'b'
'''

Dependency = tuple[str, str, str, str]


def listed(names: Iterable[str]) -> str:
    unique = sorted(set(names))
    return ', '.join(unique[:20]) + (f' and {len(unique) - 20} more' if len(unique) > 20 else '')


def obstacles(settings: Settings, leader: Connector) -> list[str]:
    with leader.connect() as session:
        found = [(session.column(query), message) for query, message in OBSTACLES.items()]
    found.append((text_search.keys(settings, leader), FOLDED_KEYS))
    return [message.format(listed(names)) for names, message in found if names]


def warnings(settings: Settings, leader: Connector) -> list[str]:
    managed = [member.replace('-', '_') for member in settings.members]
    with leader.connect() as session:
        logical = session.column("SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary")
        followers = session.column(
            """SELECT coalesce(slot_name::text, application_name)
               FROM pg_replication_slots FULL JOIN pg_stat_replication ON pid = active_pid
               WHERE slot_type IS DISTINCT FROM 'logical' AND (slot_name IS NULL OR slot_name <> ALL (%s))""",
            managed,
        )
    query = "SELECT oid::regclass::text FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S')"
    unlogged = [f'{database}.{name}' for database, session in leader.sessions() for name in session.column(query)]
    slots = (
        'Logical slots are preserved, but the upgrade is rolled back if one has unconsumed changes at the pause: {}.'
        if settings.old_version >= 17
        else 'Logical slots are recreated, but one that has unconfirmed changes at the pause is lost: {}.'
    )
    found = [
        (logical, slots),
        (followers, 'Standby clusters and other physical replication clients stop following and need a new copy: {}.'),
        (unlogged, 'Unlogged tables and sequences are reset, as in a switchover: {}.'),
        (text_search.stored_values(settings, leader), FOLDED_VALUES),
    ]
    return [message.format(listed(names)) for names, message in found if names]


def dependencies(endpoint: Connector) -> set[Dependency]:
    """Returns (relation, collation, recorded version, actual version) for the collations that have a version."""
    return {
        (f'{database}.{relation}', collation, recorded or actual, actual)
        for database, session in endpoint.sessions()
        for relation, collation, recorded, actual in session.run(DEPENDENCIES)
        if actual
    }


def digest(found: set[Dependency]) -> str:
    return hashlib.sha256(repr(sorted(found)).encode()).hexdigest()


def changed_collations(old: set[Dependency], new: set[Dependency]) -> list[str]:
    actual = {(relation, collation): version for relation, collation, _, version in new}
    changed = [
        f"{relation} ({collation}: {recorded} to {actual.get((relation, collation), 'unknown')})"
        for relation, collation, recorded, version in old
        if not recorded == version == actual.get((relation, collation))
    ]
    message = (
        f'The new image can sort text differently, which would corrupt these indexes or partition keys: {listed(changed)}. '
        'Drop the indexes and create them again after the upgrade, or change their columns to the collation "C".'
    )
    return [message] if changed else []
