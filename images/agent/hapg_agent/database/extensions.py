"""Installs the extensions of the copy. Their scripts run as the superuser, so they run while the schemas are empty."""
from hapg_agent.common.session import Session
from hapg_agent.database.differences import Differences
from hapg_agent.database.live import STAGING
from hapg_agent.database.script import Entry
from hapg_agent.database.staging import Staging, attempt

SCHEMAS = "SELECT 'ALL ON SCHEMA ' || oid::regnamespace FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'"
EXTENSIONS = """
    SELECT e.oid, extname, extversion, version IS NOT NULL, CASE WHEN trusted OR NOT superuser THEN extowner::regrole::text END
    FROM pg_extension e LEFT JOIN pg_available_extension_versions ON (name, version) = (extname, extversion)"""
FUNCTIONS = "SELECT oid::regprocedure::text FROM pg_proc WHERE prokind = 'f' AND (provolatile = 'i') = %s"


def install(source: Session, staging: Staging, entries: list[Entry], differences: Differences) -> None:
    admin = staging.admin
    admin.run_all([entry.text + entry.owner for entry in entries if entry.starts('CREATE SCHEMA')])
    if not source.value("SELECT to_regnamespace('public')"):
        admin.run('DROP SCHEMA public')
    extensions = {oid: rest for oid, *rest in source.run(EXTENSIONS)}
    for entry in (entry for entry in entries if entry.starts('CREATE EXTENSION')):
        name, version, is_available, owner = extensions[entry.key[1]]
        statement = entry.text.removesuffix(';') + f' VERSION {admin.literal(version)}' * is_available
        if not (owner and owner not in staging.superusers and install_as(owner, staging, statement)):
            if error := attempt(staging.installer, statement):
                differences.failed(entry, error)
        if not is_available:
            differences.updated.add(name)
    staging.loans.lend(admin.column(SCHEMAS))
    # A dump omits this change, with which users permit an index on a function such as unaccent.
    changed = set(source.column(FUNCTIONS, True)).intersection(admin.column(FUNCTIONS, False))
    admin.run_all([f'ALTER FUNCTION {function} IMMUTABLE' for function in changed])


def install_as(owner: str, staging: Staging, statement: str) -> bool:
    """An extension belongs to the role that creates it. That role borrows the loader's privileges within one transaction."""
    # The loan is brief, because a script that changes a schema's privileges records all of them in pg_init_privs.
    with staging.loans.during(staging.admin.column(SCHEMAS)):
        return not attempt(staging.installer, f"""
            GRANT {STAGING} TO {owner}; GRANT CREATE ON DATABASE {STAGING} TO {owner}; SET ROLE {owner}; {statement};
            RESET ROLE; REVOKE {STAGING} FROM {owner}; REVOKE CREATE ON DATABASE {STAGING} FROM {owner}""")
