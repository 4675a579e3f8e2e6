"""Checks that the cluster has what the recovered database requires."""
from hapg_agent.common.session import Session
from hapg_agent.common.system import Failure
from hapg_agent.database.source import THIS

# For each kind: the names that the database uses, and those that the cluster has.
REQUIREMENTS = {
    'roles': (f"""
        SELECT rolname FROM pg_roles WHERE oid IN (
            SELECT refobjid FROM pg_shdepend
            WHERE refclassid = 'pg_authid'::regclass AND (dbid = {THIS} OR (classid = 'pg_database'::regclass AND objid = {THIS}))
            UNION SELECT setrole FROM pg_db_role_setting WHERE setdatabase = {THIS})""", 'SELECT rolname FROM pg_roles'),
    'extensions': ('SELECT extname FROM pg_extension', 'SELECT name FROM pg_available_extensions'),
    'tablespaces': (f"""
        SELECT spcname FROM pg_tablespace
        WHERE oid IN (SELECT reltablespace FROM pg_class UNION SELECT dattablespace FROM pg_database WHERE oid = {THIS})""",
        'SELECT spcname FROM pg_tablespace'),
}


def check(source: Session, cluster: Session) -> None:
    problems = []
    for kind, (used, present) in REQUIREMENTS.items():
        # The names of roles and tablespaces are bytes that all databases share.
        names = {name.encode(source.codec).decode(errors='replace') for name in source.column(used)}
        if missing := names - set(cluster.column(present)):
            problems.append(f"these {kind}: {', '.join(sorted(missing))}")
    if problems:
        raise Failure(f"nothing was loaded, because the cluster lacks {'; and '.join(problems)}", 'missing')
