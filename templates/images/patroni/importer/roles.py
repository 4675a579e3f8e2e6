"""Copies roles, and their settings and privileges for the imported databases. The attributes of a declared role stay as they are."""
import base64
import csv
import hashlib
import hmac
from typing import NamedTuple

import fence
import sql
from settings import SECRETS, Database, Settings, describe
from sql import Session, quote

# These would give access to the members' files, including their secrets.
DANGEROUS = ['pg_execute_server_program', 'pg_read_server_files', 'pg_write_server_files']
LIST_SETTINGS = ['search_path', 'temp_tablespaces', 'session_preload_libraries', 'local_preload_libraries']
NO_LOGGING = """
    SET log_statement = none; SET log_min_duration_statement = -1; SET log_min_duration_sample = -1; SET log_min_error_statement = panic;
    SET pg_stat_statements.track_utility = off; SET pgaudit.log = none"""


class Role(NamedTuple):
    name: str
    can_login: bool
    is_privileged: bool
    # None if it cannot be read or is not a SCRAM verifier.
    verifier: str | None
    attributes: str


def can_read_passwords(source: Session) -> bool:
    return source.value("SELECT has_table_privilege('pg_authid', 'SELECT')")


def read(source: Session, settings: Settings) -> list[Role]:
    return [Role(*row) for row in source.run(f"""
        SELECT rolname, rolcanlogin, rolsuper OR rolreplication, CASE WHEN rolpassword ~ '^SCRAM-' THEN rolpassword END, concat_ws(' ',
            CASE WHEN rolcanlogin THEN 'LOGIN' ELSE 'NOLOGIN' END, CASE WHEN rolinherit THEN 'INHERIT' ELSE 'NOINHERIT' END,
            CASE WHEN rolcreatedb THEN 'CREATEDB' ELSE 'NOCREATEDB' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' ELSE 'NOBYPASSRLS' END,
            CASE WHEN rolcreaterole AND NOT rolsuper THEN 'CREATEROLE' ELSE 'NOCREATEROLE' END,
            'CONNECTION LIMIT', rolconnlimit, 'VALID UNTIL ' || quote_literal(rolvaliduntil))
        FROM {'pg_authid' if can_read_passwords(source) else 'pg_roles'}
        WHERE rolname !~ '^pg_' AND rolname <> ALL (%s) ORDER BY rolname""", settings.reserved_roles)]


def matches_secret(role: Role) -> bool:
    """Whether the cluster's secret for a declared role is the role's password at the source."""
    file = SECRETS / f'role_{role.name}_password'
    if not role.verifier or not file.exists():
        return False
    secret = file.read_text().rstrip('\n')
    _, iterations, salt, _, server_key = role.verifier.replace('$', ':').split(':')
    salted = hashlib.pbkdf2_hmac('sha256', secret.encode(), base64.b64decode(salt), int(iterations))
    return secret == role.verifier or hmac.digest(salted, b'Server Key', 'sha256') == base64.b64decode(server_key)


def memberships(source: Session, names: list[str]) -> list[tuple[str, str, dict[str, bool]]]:
    return source.run("""
        SELECT pg_get_userbyid(member), pg_get_userbyid(roleid), to_jsonb(m) FROM pg_auth_members m
        WHERE pg_get_userbyid(member) = ANY (%s)""", names)


def copy(source: Session, cluster: Session, settings: Settings) -> None:
    roles = read(source, settings)
    names = [role.name for role in roles]
    existing = cluster.column('SELECT rolname FROM pg_roles')
    cluster.run(NO_LOGGING)
    for role in roles:
        clauses = '' if role.name in settings.declared_roles else role.attributes
        password = f'PASSWORD {cluster.literal(role.verifier)}' if role.verifier else ''
        cluster.run(f"{'ALTER' if role.name in existing else 'CREATE'} ROLE {quote(role.name)} {clauses} {password}")
    for member, group, options in memberships(source, names):
        if group not in settings.reserved_roles + DANGEROUS:
            clause = 'WITH ADMIN OPTION' if options['admin_option'] else ''
            if 'set_option' in options:
                clause = f"WITH ADMIN {options['admin_option']}, INHERIT {options['inherit_option']}, SET {options['set_option']}"
            cluster.run(f'GRANT {quote(group)} TO {quote(member)} {clause}')


def copy_access(source: Session, cluster: Session, settings: Settings, database: Database, access: fence.Access) -> list[str]:
    """Returns a warning for each setting that the cluster rejects."""
    roles = read(source, settings)
    names = [role.name for role in roles]
    target = f'DATABASE {quote(database.name)}'
    for grantee, privilege, grantable in access['grants']:
        # A deployment revokes the privileges of PUBLIC on a database.
        for role in roles:
            if role.name == grantee or (grantee is None and role.can_login):
                cluster.run(fence.grant(privilege, target, role.name, grantable))
    assignments = [(target, setting) for setting in access['settings']] + [
        (f'ROLE {quote(role)}' + (f' IN {target}' if specific else ''), setting) for role, specific, setting in source.run("""
            SELECT pg_get_userbyid(setrole), setdatabase <> 0, unnest(setconfig) FROM pg_db_role_setting
            WHERE pg_get_userbyid(setrole) = ANY (%s) AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = %s))
            """, names, database.source_name)
    ]
    warnings = []
    for subject, setting in assignments:
        name, value = setting.split('=', 1)
        values = next(csv.reader([value], skipinitialspace=True)) if value and name in LIST_SETTINGS else [value]
        try:
            cluster.run(f"ALTER {subject} SET {quote(name)} = {', '.join(map(cluster.literal, values))}")
        except sql.Error as error:
            if sql.is_transient(error):
                raise
            warnings.append(f'The setting {name} of {subject} was not copied: {describe(error)}.')
    return warnings
