"""Runs the statements that apply users' code to rows. The code can then read only what the owner of its table could read."""
import contextlib
from collections.abc import Iterator

from hapg_agent.database.dependencies import CALLERS, PARTS, PG_CLASS, REACHED
from hapg_agent.database.live import STAGING
from hapg_agent.database.loans import RESTRICTED
from hapg_agent.database.script import Address
from hapg_agent.database.staging import DENIED, TABLESPACES, Staging, attempt
from hapg_agent.postgres.session import Error, Session

SUBJECT = f"""
    SELECT type, identity, schema, CASE class WHEN {PG_CLASS} THEN (SELECT relowner FROM pg_class WHERE oid = id)
        ELSE (SELECT typowner FROM pg_type WHERE oid = id) END::regrole::text
    FROM (SELECT %s::oid, %s::oid) s (class, id), pg_identify_object(class, id, 0)"""
AUTHORS = f"""
    SELECT DISTINCT coalesce(proowner, relowner)::regrole::text FROM ({REACHED}) r LEFT JOIN pg_proc p ON (p.tableoid, p.oid) = (class, id)
    LEFT JOIN pg_class c ON (c.tableoid, c.oid, relkind) = (class, id, 'v') WHERE coalesce(proowner, relowner) IS NOT NULL"""
# The privileges that all of the roles have, and harmless functions.
COMMON = f"""
    WITH roles AS (SELECT oid AS role, rolsuper FROM pg_roles WHERE oid = ANY (%s::regrole[]))
    SELECT 'SELECT ON ' || oid::regclass FROM pg_class
    WHERE oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm', 'S') AND (
        SELECT bool_and(has_table_privilege(role, oid, 'SELECT') AND has_schema_privilege(role, relnamespace, 'USAGE')
            AND (rolsuper OR role = relowner OR NOT relrowsecurity)) FROM roles)
    UNION ALL SELECT 'USAGE ON SCHEMA ' || oid::regnamespace FROM pg_namespace
    WHERE nspname !~ '^pg_' AND (SELECT bool_and(has_schema_privilege(role, oid, 'USAGE')) FROM roles)
    UNION ALL SELECT 'EXECUTE ON ROUTINE ' || oid::regprocedure FROM pg_proc
    WHERE NOT has_function_privilege('public', oid, 'EXECUTE') AND (oid >= 16384 OR provolatile = 'i') AND oid NOT IN ({RESTRICTED})
    UNION ALL {TABLESPACES}"""
# What the definitions of a subject name: the schemas, and the privileges that its owner has on the objects.
NAMED = f"""
    SELECT DISTINCT privilege FROM pg_depend, CAST(%s AS regrole) owner, pg_identify_object(refclassid, refobjid, 0), unnest(ARRAY[
        'USAGE ON SCHEMA ' || schema,
        CASE WHEN type = 'function' AND has_function_privilege(owner, refobjid, 'EXECUTE')
            THEN 'EXECUTE ON ROUTINE ' || refobjid::regprocedure
            WHEN refclassid = {PG_CLASS} AND type <> 'index' AND has_table_privilege(owner, refobjid, 'SELECT')
            THEN 'SELECT ON ' || refobjid::regclass END]) privilege
    WHERE deptype = 'n'
        AND (classid, objid) IN (SELECT classid, objid FROM pg_depend WHERE (refclassid, refobjid) = (%s, %s) AND {PARTS})"""
# The objects that are in the copy.
GRANTABLE = """
    SELECT 'SELECT ON ' || oid::regclass FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
    UNION ALL SELECT unnest('{USAGE,CREATE}'::text[]) || ' ON SCHEMA ' || oid::regnamespace FROM pg_namespace
    UNION ALL SELECT 'EXECUTE ON ROUTINE ' || oid::regprocedure FROM pg_proc WHERE NOT has_function_privilege('public', oid, 'EXECUTE')"""
# Since version 17, maintenance commands ignore the search path of the session.
WITHOUT_PATH = f"""
    SELECT DISTINCT oid::regprocedure::text FROM ({CALLERS}) c JOIN pg_proc ON oid = function
    WHERE classid = ANY ('{{pg_class,pg_statistic_ext,pg_rewrite}}'::regclass[]) AND oid >= 16384 AND provolatile = 'i' AND NOT prosecdef
        AND prosqlbody IS NULL AND NOT EXISTS (SELECT FROM unnest(proconfig) setting WHERE setting ~ '^search_path=')"""


class Owners:
    def __init__(self, source: Session, staging: Staging) -> None:
        self._source, self._staging, self._admin = source, staging, staging.admin
        self._grantable = {*self._admin.column(GRANTABLE), *source.column(TABLESPACES)}
        self._secured = set(self._admin.column("SELECT 'SELECT ON ' || oid::regclass FROM pg_class WHERE relrowsecurity"))
        self._common: dict[frozenset[str], list[str]] = {}

    @contextlib.contextmanager
    def working(self) -> Iterator[None]:
        functions = self._admin.column(
            'SELECT name FROM unnest(%s::text[]) name WHERE name IN (SELECT oid::regprocedure::text FROM pg_proc)',
            self._source.column(WITHOUT_PATH),
        )
        # The signatures must not resolve to a user's type that hides a built-in one.
        value = self._admin.literal(f'pg_catalog, {self._staging.settings.search_path}')
        path = f"SELECT pg_catalog.set_config('search_path', {value}, true)"
        self._admin.run_all([f'{path}; ALTER FUNCTION {function} SET search_path FROM CURRENT' for function in functions])
        yield
        self._admin.run_all([f'ALTER FUNCTION {function} RESET search_path' for function in functions])
        self._staging.loans.settle()

    def run(self, subject: Address, statement: str) -> Error | None:
        return self.transact([subject], self._staging.with_path, statement, '')

    def transact(self, subjects: list[Address], prologue: str, statement: str, epilogue: str) -> Error | None:
        """The first subject is the table or domain whose owner counts."""
        owner = self._source.run(SUBJECT, *subjects[0])[0][-1]
        if owner not in self._staging.superusers:
            error = self._as_owner(owner, prologue, statement, epilogue)
            # A superuser may have created the object for an owner who could not. The rows of a view can depend on the role.
            if not error or error.pgcode != DENIED or statement.startswith('REFRESH'):
                return error
        return self._as_substitute(owner, subjects, prologue + statement + epilogue)

    def _as_owner(self, owner: str, prologue: str, statement: str, epilogue: str) -> Error | None:
        """Unlike SET ROLE, SECURITY DEFINER gives the code no way to another role, and the loader needs no membership."""
        function = f'{self._staging.tools}.{self._staging.tools}()'
        self._staging.loans.settle()
        self._admin.run(f"""
            CREATE FUNCTION {function} RETURNS void LANGUAGE sql SECURITY DEFINER SET row_security = on AS {self._admin.literal(statement)};
            ALTER FUNCTION {function} OWNER TO {owner}""")
        error = self._staging.attempt(prologue, f'SELECT {function}', epilogue)
        self._admin.run(f'DROP FUNCTION {function}')
        return error

    def _as_substitute(self, owner: str, subjects: list[Address], statement: str) -> Error | None:
        """The loader owns the subjects for one statement. It can read what both their owner and the authors of their code can read."""
        roles = frozenset([owner, *self._source.column(AUTHORS, *subjects[0])])
        if roles not in self._common:
            self._common[roles] = self._source.column(COMMON, list(roles))
        privileges = {*self._common[roles], *self._source.column(NAMED, owner, *subjects[0])}
        take, give = [], []
        for kind, name, schema, role in (self._source.run(SUBJECT, *subject)[0] for subject in subjects):
            # A change of the owner would merge a loan on the subject with the owner's privileges.
            privileges = privileges - {f'SELECT ON {name}'} | {f'USAGE ON SCHEMA {schema}', f'CREATE ON SCHEMA {schema}'}
            take.append(f'ALTER {kind} {name} OWNER TO {STAGING}')
            give.append(f'ALTER {kind} {name} OWNER TO {role}')
        if owner in self._staging.superusers and privileges & self._secured:
            take.append(f'ALTER ROLE {STAGING} BYPASSRLS')
            give.append(f'ALTER ROLE {STAGING} NOBYPASSRLS')
        self._staging.loans.replace(privileges & self._grantable)
        if error := attempt(self._admin, ';'.join(take)):
            return error
        error = self._staging.attempt(statement)
        self._admin.run_all(give)
        return error
