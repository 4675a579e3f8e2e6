"""Removes the privileges from the copy that have been revoked since the recovery target."""
from hapg_agent import declared
from hapg_agent.common.session import Session
from hapg_agent.database.differences import Differences

CONNECT = r"""
    SELECT format('REVOKE CONNECT ON DATABASE %I FROM %s CASCADE', copy.datname, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'))
    FROM pg_database copy, aclexplode(coalesce(copy.datacl, acldefault('d', copy.datdba))), pg_database original
    WHERE copy.datname = current_database() AND original.datname = {} AND privilege_type = 'CONNECT' AND grantee <> copy.datdba
        AND NOT has_database_privilege(CASE grantee WHEN 0 THEN 'public' ELSE pg_get_userbyid(grantee) END, original.oid, 'CONNECT')
    \gexec"""


def apply(copy: Session, database: str, revocations: list[declared.Change], differences: Differences) -> None:
    """The revocations are those of deployments. A role also cannot connect to the copy if it cannot connect to the original."""
    connect = declared.Change(database, CONNECT.format(copy.literal(database)))
    if declared.apply(copy, [*revocations, connect], database):
        differences.add(f'database {database}', 'lacks the privileges that have been revoked since the target', is_warning=True)
