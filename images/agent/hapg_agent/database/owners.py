"""Runs the statements that apply users' code to rows. No code gets a privilege that its owner, or the owner of the table, lacks."""
import contextlib
from collections.abc import Iterator

from hapg_agent.common.session import Error, Session
from hapg_agent.database import catalog_flags
from hapg_agent.database.confinement import Confinement
from hapg_agent.database.dependencies import CALLERS, PARTS, PG_CLASS
from hapg_agent.database.live import STAGING
from hapg_agent.database.loans import RESTRICTED
from hapg_agent.database.script import Address
from hapg_agent.database.staging import DENIED, TABLESPACES, Staging, attempt

SUBJECT = f"""
    SELECT type, identity, schema, CASE class WHEN {PG_CLASS} THEN (SELECT relowner FROM pg_class WHERE oid = id)
        ELSE (SELECT typowner FROM pg_type WHERE oid = id) END::regrole::text
    FROM (SELECT %s::oid, %s::oid) s (class, id), pg_identify_object(class, id, 0)"""
# PostgreSQL analyzes and indexes each descendant of a table as the owner of that descendant.
FAMILY = """
    WITH RECURSIVE family (id) AS (SELECT unnest(%s::oid[]) UNION SELECT inhrelid FROM family JOIN pg_inherits ON inhparent = id)
    SELECT DISTINCT relowner::regrole::text FROM family JOIN pg_class ON oid = id"""
# The privileges that all of the roles have, and harmless functions. A table counts only if each role can read all of its rows.
COMMON = f"""
    WITH roles AS (SELECT oid AS role, rolsuper OR rolbypassrls AS bypasses FROM pg_roles WHERE oid = ANY (%s::regrole[]))
    SELECT 'SELECT ON ' || oid::regclass FROM pg_class
    WHERE oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm', 'S') AND (
        SELECT bool_and(has_table_privilege(role, oid, 'SELECT') AND has_schema_privilege(role, relnamespace, 'USAGE')
            AND (bypasses OR NOT relrowsecurity OR (pg_has_role(role, relowner, 'USAGE') AND NOT relforcerowsecurity))) FROM roles)
    UNION ALL SELECT 'USAGE ON SCHEMA ' || oid::regnamespace FROM pg_namespace
    WHERE nspname !~ '^pg_' AND (SELECT bool_and(has_schema_privilege(role, oid, 'USAGE')) FROM roles)
    UNION ALL SELECT 'EXECUTE ON ROUTINE ' || oid::regprocedure FROM pg_proc WHERE CASE WHEN oid IN ({RESTRICTED})
        THEN oid >= 16384 AND (
            SELECT bool_and(has_function_privilege(role, oid, 'EXECUTE') AND has_schema_privilege(role, pronamespace, 'USAGE')) FROM roles)
        ELSE NOT has_function_privilege('public', oid, 'EXECUTE') AND (oid >= 16384 OR provolatile = 'i') END"""
# The views whose rows can depend on the current role, in a way that one of the roles does not control. The loader could see more in them.
PERSONAL = r"""
    WITH RECURSIVE personal (class, id) AS (
        SELECT class, id FROM (
            SELECT r.tableoid, r.oid, relowner, pg_get_ruledef(r.oid) FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class
            WHERE relkind = 'v' AND r.oid >= 16384
            UNION ALL SELECT p.tableoid, p.oid, relowner, pg_get_expr(polqual, polrelid)
            FROM pg_policy p JOIN pg_class c ON c.oid = polrelid
            UNION ALL SELECT tableoid, oid, proowner, concat(prosrc, pg_get_function_sqlbody(oid)) FROM pg_proc WHERE oid >= 16384
        ) code (class, id, owner, text)
        WHERE (text ~* '\m(current_user|current_role|session_user|pg_has_role|has_\w+_privilege)\M' OR text ~ '\mUSER\M')
            AND NOT (SELECT bool_and(pg_has_role(role, owner, 'USAGE')) FROM unnest(%s::regrole[]) role)
        UNION SELECT step.* FROM personal, LATERAL (
            SELECT classid, objid FROM pg_depend WHERE (refclassid, refobjid, deptype) = (class, id, 'n')
                AND classid = ANY ('{pg_rewrite,pg_policy,pg_proc}'::regclass[])
            UNION ALL SELECT c.tableoid, c.oid FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class
            WHERE (r.tableoid, r.oid, relkind) = (class, id, 'v')
            UNION ALL SELECT c.tableoid, c.oid FROM pg_policy p JOIN pg_class c ON c.oid = polrelid WHERE (p.tableoid, p.oid) = (class, id)
        ) step)
    SELECT 'SELECT ON ' || oid::regclass FROM personal JOIN pg_class ON (tableoid, oid, relkind) = (class, id, 'v')"""
# The restricted functions that only the privileges of their schema protect.
HIDDEN = f"""
    SELECT 'EXECUTE ON ROUTINE ' || oid::regprocedure FROM pg_proc
    WHERE oid IN ({RESTRICTED}) AND has_function_privilege('public', oid, 'EXECUTE')"""
# What the definitions of a subject name: the schemas, and the privileges that its owner has on the objects.
NAMED = f"""
    SELECT DISTINCT privilege FROM pg_depend, CAST(%s AS regrole) owner, pg_identify_object(refclassid, refobjid, 0), unnest(ARRAY[
        'USAGE ON SCHEMA ' || schema,
        CASE WHEN type = 'function' AND has_function_privilege(owner, refobjid, 'EXECUTE')
            THEN 'EXECUTE ON ROUTINE ' || refobjid::regprocedure
            WHEN refclassid = {PG_CLASS} AND type <> 'index' AND has_table_privilege(owner, refobjid, 'SELECT')
            THEN 'SELECT ON ' || refobjid::regclass END]) privilege
    WHERE deptype = 'n' AND privilege IS NOT NULL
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
ADVICE = "If you trust that code, run the SQL. It then has the privileges of the object's owner"


def listed(roles: set[str]) -> str:
    *first, last = sorted(roles)
    return f"{', '.join(first)} and {last}" if first else last


class Unconfined(Error):
    """A statement that would succeed only if some role's code had more privileges than that role."""
    pgcode = DENIED


class Owners:
    def __init__(self, source: Session, staging: Staging) -> None:
        self._source, self._staging, self._admin = source, staging, staging.admin
        self._confinement = Confinement(source, staging)
        self._tablespaces = set(source.column(TABLESPACES))
        self._grantable = set(self._admin.column(GRANTABLE))
        self._secured = set(self._admin.column("SELECT 'SELECT ON ' || oid::regclass FROM pg_class WHERE relrowsecurity"))
        self._hidden = set(self._admin.column(HIDDEN)).intersection(source.column(HIDDEN))
        self._common: dict[frozenset[str], set[str]] = {}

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
        with self._confinement.working():
            yield
        self._admin.run_all([f'ALTER FUNCTION {function} RESET search_path' for function in functions])
        self._staging.loans.settle()

    def run(self, subject: Address, statement: str) -> Error | None:
        return self.transact([subject], self._staging.with_path, statement, '')

    def transact(self, subjects: list[Address], prologue: str, statement: str, epilogue: str) -> Error | None:
        """The first subject is the table or domain whose owner counts.

        Each attempt that calls a disabled function is rolled back. The next one lacks the privileges that the function's owner lacks.
        """
        owner = self._source.run(SUBJECT, *subjects[0])[0][-1]
        family = set(self._source.column(FAMILY, [oid for catalog, oid in subjects if catalog == PG_CLASS]))
        roles = {owner} | self._confinement.authors(subjects, family | {owner}, can_write=False)
        is_limited = bool(self._confinement.authors(subjects, family | {owner}, can_write=True))
        definers: set[str] = set()
        as_owner = not is_limited and owner not in self._staging.superusers
        while True:
            self._confinement.prepare(roles, definers | family if as_owner else definers)
            if as_owner:
                error = self._as_owner(owner, prologue, statement, epilogue)
            else:
                error = self._as_substitute(owner, roles, is_limited, subjects, prologue + statement + epilogue)
            function = self._confinement.cause(error)
            is_denied = error is not None and error.pgcode == DENIED
            if function and function.is_definer and function.owner not in definers:
                definers.add(function.owner)
            elif function and not function.is_definer and (as_owner or function.owner not in roles):
                roles, as_owner = roles | {function.owner}, False
            elif function:
                return Unconfined(
                    f'a SECURITY DEFINER function of {listed(definers)} could run the code of a role with fewer privileges. {ADVICE}')
            # A superuser may have created the object for an owner who could not. The rows of a view can depend on the role.
            elif is_denied and as_owner and not statement.startswith('REFRESH'):
                as_owner = False
            elif error and is_denied and len(roles) > 1:
                return Unconfined(
                    f'it can reach code of {listed(roles - {owner})}, so it had only the privileges that {listed(roles)} have in common '
                    f'({error.diag.message_primary}). {ADVICE}')
            else:
                return error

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

    def _as_substitute(self, owner: str, roles: set[str], is_limited: bool, subjects: list[Address], statement: str) -> Error | None:
        """The loader owns the subjects for one statement. It can read only what each of the roles can read.

        If only the code of superusers can run, the loader keeps the privileges that it has as an owner or through PUBLIC.
        """
        if (key := frozenset(roles)) not in self._common:
            self._common[key] = set(self._admin.column(COMMON, list(roles))).difference(self._source.column(PERSONAL, list(roles)))
        named = set(self._source.column(NAMED, owner, *subjects[0]))
        if len(roles) > 1:
            # The statement cannot be parsed without its schemas. The contents of those schemas are withheld below.
            named = {privilege for privilege in named if privilege.startswith('USAGE')}
        privileges = self._common[key] | (named - self._secured)
        lent, take, give = set(privileges), [], []
        for kind, name, schema, role in (self._source.run(SUBJECT, *subject)[0] for subject in subjects):
            # A change of the owner would merge a loan on the subject with the owner's privileges.
            lent = lent - {f'SELECT ON {name}'} | {f'USAGE ON SCHEMA {schema}', f'CREATE ON SCHEMA {schema}'}
            take.append(f'ALTER {kind} {name} OWNER TO {STAGING}')
            give.append(f'ALTER {kind} {name} OWNER TO {role}')
        if privileges & self._secured:
            take.append(f'ALTER ROLE {STAGING} BYPASSRLS')
            give.append(f'ALTER ROLE {STAGING} NOBYPASSRLS')
        self._staging.loans.replace(lent & self._grantable | self._tablespaces)
        if error := attempt(self._admin, ';'.join(take)):
            return error
        with contextlib.ExitStack() as limits:
            if is_limited or not roles.issubset(self._staging.superusers):
                self._staging.loans.withhold(self._hidden - privileges)
                limits.enter_context(catalog_flags.without_row_access(self._admin, privileges))
            # Policies can apply to the owner of a view. The commit would run a cursor that a SECURITY DEFINER function has left open.
            error = self._staging.attempt('SET LOCAL row_security = on;', statement, '; CLOSE ALL')
        self._staging.loans.release()
        self._admin.run_all(give)
        return error
