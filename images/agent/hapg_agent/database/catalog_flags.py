"""The direct updates of catalogs, for which PostgreSQL has no command. Each one is reverted, or restores the original's value."""
import contextlib
from collections.abc import Iterator

from hapg_agent.common.session import Session
from hapg_agent.database.live import STAGING

# The error code of a disabled function. WHEN OTHERS does not catch it.
DISABLED = 'P0004'
DISABLED_BODY = f"BEGIN RAISE 'this function is disabled during the restore' USING ERRCODE = '{DISABLED}', DETAIL = '%s'; END"
# Saves each list of privileges that lets the loader access rows, next to the list without those privileges. An owner can read samples of
# the rows in the two statistics views. A list must not be empty, so it starts with a privilege of the superuser.
ROW_PRIVILEGES = f"""
    CREATE TEMPORARY TABLE lists AS
    SELECT id, number, list, makeaclitem(10, 10, 'SELECT', false) || kept AS reduced FROM pg_class c, LATERAL (
        SELECT c.oid, 0, relacl, coalesce(relacl, acldefault('r', relowner))
        UNION ALL SELECT attrelid, attnum, attacl, attacl FROM pg_attribute WHERE attrelid = c.oid AND attacl IS NOT NULL
    ) lists (id, number, list, effective), LATERAL (
        SELECT array_agg(makeaclitem(grantee, grantor, privilege_type, is_grantable)) FILTER (WHERE NOT is_removed), bool_or(is_removed)
        FROM aclexplode(effective), LATERAL (
            SELECT grantee IN (0, '{STAGING}'::regrole::oid) AND privilege_type <> ALL ('{{REFERENCES,MAINTAIN}}')
                AND NOT (privilege_type = 'SELECT' AND 'SELECT ON ' || c.oid::regclass IN (SELECT unnest(%s::text[])))) r (is_removed)
    ) items (kept, changes)
    WHERE changes AND (c.oid >= 16384 OR c.oid = ANY ('{{pg_stats_ext,pg_stats_ext_exprs}}'::regclass[]))"""
SET_PRIVILEGES = """
    UPDATE pg_class SET relacl = {0} FROM pg_temp.lists WHERE (oid, 0) = (id, number);
    UPDATE pg_attribute SET attacl = {0} FROM pg_temp.lists WHERE (attrelid, attnum) = (id, number)"""


@contextlib.contextmanager
def writable_generated_columns(copy: Session) -> Iterator[None]:
    """Lets COPY write the stored values. Computing them again could give other values. An error discards the whole copy."""
    columns = copy.run("UPDATE pg_attribute SET attgenerated = '' WHERE attgenerated = 's' RETURNING attrelid, attnum")
    yield
    for column in columns:
        copy.run("UPDATE pg_attribute SET attgenerated = 's' WHERE attrelid = %s::oid AND attnum = %s", *column)


@contextlib.contextmanager
def without_expressions(session: Session, table: str) -> Iterator[None]:
    """Lets the superuser query one table. The planner would otherwise call the functions in its indexes and statistics."""
    with session.savepoint():
        session.run("""
            UPDATE pg_class SET relhasindex = false WHERE oid = %s::regclass
                AND EXISTS (SELECT FROM pg_index WHERE indrelid = oid AND num_nonnulls(indexprs, indpred) > 0);
            DELETE FROM pg_statistic_ext WHERE stxrelid = %s::regclass AND stxexprs IS NOT NULL""", table, table)
        yield


@contextlib.contextmanager
def without_domain_checks(source: Session) -> Iterator[None]:
    """Lets the superuser create a type and parse values."""
    with source.savepoint():
        source.run('DELETE FROM pg_constraint WHERE contypid <> 0; DELETE FROM pg_event_trigger')
        yield


@contextlib.contextmanager
def without_row_access(copy: Session, kept: set[str]) -> Iterator[None]:
    """Takes the privileges on rows that the loader has as an owner or through PUBLIC. REVOKE and GRANT would lose column privileges."""
    copy.run(f"{ROW_PRIVILEGES}; {SET_PRIVILEGES.format('reduced')}", list(kept))
    yield
    copy.run(f"{SET_PRIVILEGES.format('list')}; DROP TABLE pg_temp.lists")


@contextlib.contextmanager
def saved_functions(copy: Session) -> Iterator[None]:
    """Within this block, switch_functions can enable a function again."""
    copy.run("""
        CREATE TEMPORARY TABLE bodies (id, language, body, names) AS
        SELECT oid, prolang, prosrc, proargnames FROM pg_proc WHERE oid >= 16384""")
    yield
    copy.run('DROP TABLE pg_temp.bodies')


def switch_functions(copy: Session, disabled: list[int], enabled: list[int]) -> None:
    """Replaces the bodies, because PostgreSQL does not check the EXECUTE privilege for every call.

    PL/pgSQL rejects a parameter that has the name of a result column. A session caches the checks of domains with the inlined bodies,
    until any constraint is updated.
    """
    copy.run("""
        UPDATE pg_proc SET prolang = (SELECT oid FROM pg_language WHERE lanname = 'plpgsql'), prosrc = format(%s, oid), proargnames = (
            SELECT array_agg(CASE WHEN name = ANY (proargnames[number + 1:]) THEN '' ELSE name END ORDER BY number)
            FROM unnest(proargnames) WITH ORDINALITY a (name, number)
        ) WHERE oid = ANY (%s::oid[]);
        UPDATE pg_proc SET (prolang, prosrc, proargnames) = (language, body, names) FROM pg_temp.bodies
        WHERE oid = id AND oid = ANY (%s::oid[]);
        UPDATE pg_constraint SET conname = conname WHERE oid = (SELECT min(oid) FROM pg_constraint)""", DISABLED_BODY, disabled, enabled)


def set_validated(session: Session, constraints: list[int], is_valid: bool) -> None:
    """Includes the foreign keys that partitions derive from the constraints."""
    session.run("""
        WITH RECURSIVE family (id) AS (SELECT unnest(%s::oid[]) UNION SELECT oid FROM family JOIN pg_constraint ON conparentid = id)
        UPDATE pg_constraint SET convalidated = %s WHERE oid IN (TABLE family)""", constraints, is_valid)


def reset_default_privileges(copy: Session) -> None:
    """A temporary GRANT leaves an explicit list of the default privileges."""
    copy.run("""
        UPDATE pg_class SET relacl = NULL
        WHERE oid >= 16384 AND relacl = acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)""")
