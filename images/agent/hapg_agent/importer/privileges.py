"""Compares what each role can do in a database at the source and in its copy. It reads only catalogs."""
import collections
from typing import NamedTuple

from hapg_agent.common.session import Session
from hapg_agent.copying.catalog import not_of_extension
from hapg_agent.importer.scope import SCHEMAS
from hapg_agent.importer.settings import Settings

DATABASE = 'the database'
APPLICATION_SCHEMAS = f"{SCHEMAS} AND nspname <> 'hapostgres'"
RELATIONS = f"SELECT * FROM pg_class c WHERE relnamespace IN ({APPLICATION_SCHEMAS}) AND {not_of_extension('pg_class', 'c.oid')}"
FUNCTIONS = f"SELECT * FROM pg_proc p WHERE pronamespace IN ({APPLICATION_SCHEMAS}) AND {not_of_extension('pg_proc', 'p.oid')}"
# A role has the privileges of all roles that it can switch to. One object is tested for all that have its owner and its ACL.
PRIVILEGES = f"""
    WITH subjects AS MATERIALIZED (
        SELECT rolname, ARRAY(SELECT g.oid FROM pg_roles g WHERE pg_has_role(r.oid, g.oid, 'MEMBER')) AS roles
        FROM pg_roles r WHERE rolname = ANY (%s)
    ), objects (kind, id, name, owner, acl) AS (
        SELECT 'database', oid, '{DATABASE}', datdba, datacl FROM pg_database WHERE datname = current_database()
        UNION ALL SELECT 'schema', oid, 'schema ' || nspname, nspowner, nspacl FROM pg_namespace WHERE oid IN ({APPLICATION_SCHEMAS})
        UNION ALL SELECT CASE relkind WHEN 'S' THEN 'sequence' ELSE 'table' END, oid, oid::regclass::text, relowner, relacl
        FROM ({RELATIONS}) c WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
        UNION ALL SELECT 'function', oid, oid::regprocedure::text, proowner, proacl FROM ({FUNCTIONS}) p
        UNION ALL SELECT 'protected', oid, 'row security on ' || oid::regclass, 0, NULL FROM ({RELATIONS}) c WHERE relrowsecurity
        UNION ALL SELECT 'policy', oid, concat('policy ', polname, ' on ', polrelid::regclass, ' for ', subject::regrole), subject, NULL
        FROM pg_policy, unnest(polroles) subject WHERE subject <> 0
    ), kinds (kind, privileges) AS (VALUES
        ('database', ARRAY['ownership of', 'CONNECT on', 'CREATE on', 'TEMPORARY on']),
        ('schema', ARRAY['ownership of', 'USAGE on', 'CREATE on']),
        ('table', ARRAY['ownership of', 'SELECT on', 'INSERT on', 'UPDATE on', 'DELETE on', 'TRUNCATE on', 'REFERENCES on', 'TRIGGER on']),
        ('sequence', ARRAY['ownership of', 'USAGE on', 'SELECT on', 'UPDATE on']),
        ('function', ARRAY['ownership of', 'EXECUTE on']), ('protected', ARRAY['exemption from']), ('policy', ARRAY['the'])
    )
    SELECT names, ARRAY(
        SELECT ARRAY[rolname::text, privilege] FROM subjects, unnest(privileges) privilege, split_part(privilege, ' ', 1) word
        WHERE EXISTS (SELECT FROM unnest(roles) r WHERE CASE
            WHEN kind = 'protected' THEN (SELECT rolbypassrls OR rolsuper FROM pg_roles WHERE oid = r)
            WHEN kind = 'policy' OR word = 'ownership' THEN pg_has_role(r, owner, 'USAGE')
            WHEN kind = 'database' THEN has_database_privilege(r, id, word)
            WHEN kind = 'schema' THEN has_schema_privilege(r, id, word)
            WHEN kind = 'table' THEN has_table_privilege(r, id, word)
            WHEN kind = 'sequence' THEN has_sequence_privilege(r, id, word)
            ELSE has_function_privilege(r, id, word) END))
    FROM (SELECT kind, min(id) AS id, owner, array_agg(name) AS names FROM objects GROUP BY kind, owner, acl::text) alike
    JOIN kinds USING (kind)"""
# The objects that run with the privileges of their owner.
DEFINERS = f"""
    SELECT name FROM (
        SELECT oid::regclass::text, relowner FROM ({RELATIONS}) c
        WHERE relkind IN ('v', 'm') AND coalesce(reloptions::text, '') !~* 'security_invoker=(t|on|y|1)'
        UNION ALL SELECT oid::regprocedure::text, proowner FROM ({FUNCTIONS}) p WHERE prosecdef AND prorettype <> 'event_trigger'::regtype
    ) definers (name, owner)"""
RESTRICTED_ROLES = f"""
    SELECT r.oid FROM pg_roles r, (SELECT DISTINCT relowner, relrowsecurity AND relforcerowsecurity AS is_forced FROM ({RELATIONS}) c) t
    WHERE NOT rolsuper AND (NOT pg_has_role(r.oid, relowner, 'USAGE') OR is_forced AND NOT rolbypassrls)"""

Grants = frozenset[tuple[str, str]]


class Change(NamedTuple):
    gained: list[str]
    lost: list[str]


def read(session: Session, roles: list[str]) -> dict[str, Grants]:
    """Returns the roles and their privileges, by object."""
    groups = [(names, frozenset((role, privilege) for role, privilege in grants)) for names, grants in session.run(PRIVILEGES, roles)]
    return {name: grants for names, grants in groups for name in names}


def compare(source: Session, copy: Session, settings: Settings) -> dict[str, Change]:
    """Returns the changes of the login roles that can connect to either database. A superuser cannot gain anything."""
    roles = source.column(
        'SELECT rolname FROM pg_roles WHERE rolcanlogin AND NOT rolsuper AND rolname <> ALL (%s)', settings.reserved_roles
    )
    before, after = read(source, roles), read(copy, roles)
    connecting = {role for role, privilege in before[DATABASE] | after[DATABASE] if privilege == 'CONNECT on'}
    alike = collections.defaultdict(list)
    for name in before.keys() & after.keys():
        alike[before[name], after[name]].append(name)
    changes: dict[str, Change] = collections.defaultdict(lambda: Change([], []))
    for (old, new), names in alike.items():
        for role, privilege in old ^ new:
            if role in connecting:
                found = changes[role].gained if (role, privilege) in new else changes[role].lost
                found.extend(f'{privilege} {name}' for name in names)
    return changes


def restricted_definers(source: Session, copy: Session, settings: Settings) -> set[str]:
    """The views and functions whose owner was a superuser or has been replaced, and whose new owner cannot see all rows."""
    privileged = source.column(f'{DEFINERS} WHERE owner IN (SELECT oid FROM pg_roles WHERE rolsuper OR rolname = %s)', settings.superuser)
    return set(privileged).intersection(copy.column(f'{DEFINERS} WHERE owner IN ({RESTRICTED_ROLES})'))
