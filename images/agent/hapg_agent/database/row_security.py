"""Closes the tables whose row security differs from the original's."""
from hapg_agent.common.session import Session
from hapg_agent.copying import comparison
from hapg_agent.database.dependencies import PG_CLASS, REACHED
from hapg_agent.database.differences import MINOR, Differences

POLICY = 'hapostgres_closed'
SECURED = "SELECT oid, oid::regclass::text, relowner::regrole::text FROM pg_class WHERE relrowsecurity AND relpersistence <> 't'"
GRANTS = """
    SELECT role, format('GRANT %%s%%s ON %%s TO %%s%%s;', privilege_type, ' (' || name || ')', c.oid::regclass, role,
        CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
    FROM pg_class c, LATERAL (
        SELECT NULL, relacl UNION ALL SELECT quote_ident(attname), attacl FROM pg_attribute WHERE attrelid = c.oid AND NOT attisdropped
    ) lists (name, acl), aclexplode(acl), coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') role
    WHERE c.oid = %s::regclass AND grantee <> relowner"""


def close_unprotected(source: Session, copy: Session, differences: Differences) -> None:
    tables = source.run(SECURED)
    if not tables:
        return
    changed, unprotected = set(), set()
    for mismatch in comparison.compare(source, copy, ['pg_class', 'pg_policy', 'pg_proc', 'pg_rewrite'], MINOR):
        subject = mismatch.subject
        if mismatch.properties.keys() & {'relrowsecurity', 'relforcerowsecurity'}:
            unprotected.add(subject.oid)
        elif subject.catalog != PG_CLASS and not mismatch.is_extra and subject.extension not in differences.updated:
            changed.add((subject.catalog, subject.oid))
    for table, *policy in source.run('SELECT polrelid, tableoid, oid FROM pg_policy') if changed else []:
        if changed.intersection(source.run(REACHED, *policy)):
            unprotected.add(table)
    for oid, name, owner in tables:
        if oid in unprotected and copy.value('SELECT to_regclass(%s)', name):
            grants = copy.run(GRANTS, name)
            # The policy also stops pg_read_all_data. If the original forces row security, it stops the owner's views too.
            force = ', FORCE ROW LEVEL SECURITY' * source.value('SELECT relforcerowsecurity FROM pg_class WHERE oid = %s::oid', oid)
            copy.run_all([
                f'ALTER TABLE {name} ENABLE ROW LEVEL SECURITY{force}',
                f"CREATE POLICY {POLICY} ON {name} AS RESTRICTIVE USING (pg_has_role(to_regrole({copy.literal(owner)}), 'USAGE'))",
                *(f'REVOKE ALL ON {name} FROM {role} CASCADE' for role in dict(grants)),
            ])
            sql = [f'DROP POLICY {POLICY} ON {name};', *(grant for _, grant in grants)]
            text = 'is closed to all roles but its owner, because its row security differs. Correct its policies, and then run the SQL'
            differences.add(f'table {name}', text, None, '\n'.join(sql))
