"""Copies roles, and their settings and privileges for the imported databases. The manifest's attributes of a role are kept."""
import csv
from typing import NamedTuple

from hapg_agent.common.session import Error, Session
from hapg_agent.common.sql import quote
from hapg_agent.common.system import SECRETS, describe
from hapg_agent.copying.sessions import NO_LOGGING, is_transient
from hapg_agent.importer import fence, ownership
from hapg_agent.importer.settings import Database, Settings, listed
from hapg_agent.postgres.passwords import matches

# These would give access to the members' files, including their secrets.
DANGEROUS = ['pg_execute_server_program', 'pg_read_server_files', 'pg_write_server_files']
LIST_SETTINGS = ['search_path', 'temp_tablespaces', 'session_preload_libraries', 'local_preload_libraries']


class Role(NamedTuple):
    name: str
    can_login: bool
    is_privileged: bool
    # None if it cannot be read or is not a SCRAM verifier.
    verifier: str | None
    # The attributes that a manifest can set, and the others.
    attributes: str
    behavior: str


def can_read_passwords(source: Session) -> bool:
    return source.value("SELECT has_table_privilege('pg_authid', 'SELECT')")


def read(source: Session, settings: Settings) -> list[Role]:
    return [Role(*row) for row in source.run(f"""
        SELECT rolname, rolcanlogin, rolsuper OR rolreplication, CASE WHEN rolpassword ~ '^SCRAM-' THEN rolpassword END, concat_ws(' ',
            CASE WHEN rolcanlogin THEN 'LOGIN' ELSE 'NOLOGIN' END, CASE WHEN rolcreatedb THEN 'CREATEDB' ELSE 'NOCREATEDB' END,
            CASE WHEN rolcreaterole AND NOT rolsuper THEN 'CREATEROLE' ELSE 'NOCREATEROLE' END,
            'CONNECTION LIMIT', rolconnlimit, 'VALID UNTIL ' || quote_literal(rolvaliduntil)),
            CASE WHEN rolinherit THEN 'INHERIT' ELSE 'NOINHERIT' END || CASE WHEN rolbypassrls THEN ' BYPASSRLS' ELSE ' NOBYPASSRLS' END
        FROM {'pg_authid' if can_read_passwords(source) else 'pg_roles'}
        WHERE rolname !~ '^pg_' AND rolname <> ALL (%s) ORDER BY rolname""", settings.reserved_roles)]


def secret_of(role: Role) -> str:
    file = SECRETS / f'role_{role.name}_password'
    return file.read_text().rstrip('\n') if file.exists() else ''


def matches_secret(role: Role) -> bool:
    """Whether the cluster's secret for a declared role is the role's password at the source."""
    return bool(role.verifier and (secret := secret_of(role)) and matches(role.name, secret, role.verifier))


def memberships(source: Session, names: list[str]) -> list[tuple[str, str, bool, bool | None, bool | None]]:
    """Since version 16, each grantor has a row, with two more options."""
    return source.run("""
        SELECT pg_get_userbyid(member), pg_get_userbyid(roleid), bool_or(admin_option),
            bool_or((to_jsonb(m) ->> 'inherit_option')::bool), bool_or((to_jsonb(m) ->> 'set_option')::bool)
        FROM pg_auth_members m WHERE pg_get_userbyid(member) = ANY (%s) GROUP BY 1, 2""", names)


def read_shared(cluster: Session, settings: Settings) -> list[str]:
    """The roles that affect the cluster's other databases: their users, the members and groups of those, and the predefined roles."""
    # The monitoring role has a database of the same name.
    return cluster.column("""
        WITH others AS (SELECT oid FROM pg_database WHERE oid >= 16384 AND datname <> ALL (%s)), users AS MATERIALIZED (
            SELECT r.oid FROM pg_roles r, others d WHERE has_database_privilege(r.oid, d.oid, 'CONNECT')
            UNION SELECT refobjid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND dbid IN (TABLE others)
            EXCEPT SELECT oid FROM pg_roles WHERE rolsuper)
        SELECT rolname FROM pg_roles r WHERE EXISTS (TABLE others) AND (rolname ~ '^pg_' OR rolsuper
            OR EXISTS (SELECT FROM users u WHERE pg_has_role(r.oid, u.oid, 'MEMBER') OR pg_has_role(u.oid, r.oid, 'MEMBER')))
        """, [database.name for database in settings.databases] + settings.reserved_roles)


def describe_shared(source: Session, cluster: Session, names: list[str], shared: list[str]) -> list[str]:
    wanted, present = ({row[:2] for row in memberships(session, names)} for session in (source, cluster))
    notes = []
    if kept := listed(name for name in names if name in shared):
        notes.append(f"These roles keep their attributes and passwords, because they use the cluster's other databases: {kept}.")
    if omitted := listed(f'{member} in {group}' for member, group in wanted - present if member in shared or group in shared):
        notes.append(
            f"These memberships are not copied, because they would affect the cluster's other databases: {omitted}. "
            'If applications need them, grant them before the cutover.'
        )
    return notes


class Copy:
    def __init__(self, source: Session, cluster: Session, settings: Settings, shared: list[str]) -> None:
        self._source, self._cluster, self._settings, self._shared = source, cluster, settings, shared
        self._roles = read(source, settings)
        self._names = [role.name for role in self._roles]
        self.warnings = describe_shared(source, cluster, self._names, shared)
        # For everything that was copied, the statement that reverts it. None of them contains a verifier or the value of a setting.
        self.reversals: list[str] = []

    def roles(self) -> None:
        existing = self._cluster.column('SELECT rolname FROM pg_roles')
        self._cluster.run(NO_LOGGING)
        for role in self._roles:
            name, clauses = f'ROLE {quote(role.name)}', role.behavior
            if role.name in self._shared:
                # The password stays the same, but the poolers can log in to the source only with its salt.
                if matches_secret(role):
                    self._cluster.run(f'ALTER {name} PASSWORD {self._cluster.literal(role.verifier)}')
                continue
            if role.name not in self._settings.declared_roles:
                clauses += f' {role.attributes}'
                self.reversals.append(f'ALTER {name} NOLOGIN')
            if role.verifier:
                clauses += f' PASSWORD {self._cluster.literal(role.verifier)}'
                self.reversals.append(f'ALTER {name} PASSWORD NULL')
            self._cluster.run(f"{'ALTER' if role.name in existing else 'CREATE'} {name} {clauses}")
        for member, group, admin, inherits, sets in memberships(self._source, self._names):
            if member not in self._shared and group not in self._settings.reserved_roles + DANGEROUS + self._shared:
                options = 'WITH ADMIN OPTION' * admin if sets is None else f'WITH ADMIN {admin}, INHERIT {inherits}, SET {sets}'
                self._cluster.run(f'GRANT {quote(group)} TO {quote(member)} {options}')
                self.reversals.append(f'REVOKE {quote(group)} FROM {quote(member)}')

    def access(self, database: Database, access: fence.Access) -> None:
        target = f'DATABASE {quote(database.name)}'
        for grantee, privilege, grantable in access['grants']:
            # A deployment revokes the privileges of PUBLIC on a database.
            for role in self._roles:
                if role.name != database.owner and (role.name == grantee or (grantee is None and role.can_login)):
                    self._cluster.run(fence.grant(privilege, target, role.name, grantable))
                    self.reversals.append(f'REVOKE {privilege} ON {target} FROM {quote(role.name)}')
        assignments = [(target, setting) for setting in access['settings']] + [
            (f'ROLE {quote(role)}' + (f' IN {target}' if specific or role in self._shared else ''), setting)
            for role, specific, setting in self._source.run("""
                SELECT pg_get_userbyid(setrole), setdatabase <> 0, unnest(setconfig) FROM pg_db_role_setting
                WHERE pg_get_userbyid(setrole) = ANY (%s) AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = %s))
                ORDER BY setdatabase""", self._names, database.source_name)
        ]
        for subject, setting in assignments:
            name, value = setting.split('=', 1)
            values = next(csv.reader([value], skipinitialspace=True)) if value and name in LIST_SETTINGS else [value]
            statement = f"ALTER {subject} SET {quote(name)} = {', '.join(map(self._cluster.literal, values))}"
            self._attempt(statement, f'The setting {name} of {subject} was not copied')
            self.reversals.append(f'ALTER {subject} RESET {quote(name)}')

    def inherit(self, database: Database, former_owners: list[str]) -> None:
        """A copied superuser keeps access to its former objects, unless that would affect the cluster's other databases."""
        for name in set(former_owners) & set(self._names):
            warning = f'{name} has no access to its former objects in {database.name}'
            if name in self._shared or database.owner in self._shared:
                self.warnings.append(f'{warning}. Log in as {database.owner}.')
            else:
                heirs = [database.owner, ownership.stand_in(database)]
                for heir in self._cluster.column('SELECT rolname FROM pg_roles WHERE rolname = ANY (%s)', heirs):
                    self._attempt(f'GRANT {quote(heir)} TO {quote(name)}', warning)

    def revert_removed(self, earlier: list[str]) -> None:
        for statement in sorted(set(earlier) - set(self.reversals)):
            self._attempt(statement, f'{statement} failed')

    def _attempt(self, statement: str, warning: str) -> None:
        try:
            self._cluster.run(statement)
        except Error as error:
            if is_transient(error):
                raise
            self.warnings.append(f'{warning}: {describe(error)}.')
