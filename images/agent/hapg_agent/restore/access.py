"""Keeps a restore from bringing back access that was removed after its target."""
import json

from hapg_agent import declared
from hapg_agent.cluster import LOCK_TIMEOUT, NO_LIBRARIES, Cluster
from hapg_agent.common import disk
from hapg_agent.common.session import Session
from hapg_agent.common.sql import DATABASES, Endpoint
from hapg_agent.common.system import secret
from hapg_agent.storage.directory import HOME

# The roles before the restore, by the restore's ID and the system identifier. The data directory next to it has the same verifiers.
RECORD = HOME / '.hapostgres.roles'
# A name may be invalid UTF-8, so the key of a role is a hash.
ROLES = """
SELECT json_build_object(:'id' || ' ' || system_identifier, (
  SELECT json_object_agg(md5(rolname), to_jsonb(r) - 'rolname'
    || jsonb_build_object('groups', ARRAY(SELECT md5(pg_get_userbyid(roleid)) FROM pg_auth_members WHERE member = r.oid)))
  FROM pg_authid r))
FROM pg_control_system()
"""
RUN = 'CREATE FUNCTION pg_temp.run(statement text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN EXECUTE statement; END $$'
# A role that has been dropped loses only its login, because the restore may be meant to recover it.
RESTRICT = """
WITH roles AS MATERIALIZED (
  SELECT r.*, to_jsonb(r) AS restored, %s::jsonb -> md5(rolname) AS current, rolname = ANY (%s) AS has_secret
  FROM pg_authid r WHERE rolname !~ '^pg_' AND rolname <> ALL (%s)
), changes AS MATERIALIZED (
  SELECT format('%%s of %%I', word, rolname) AS access, format('ALTER ROLE %%I NO%%s', rolname, word) AS statement, 0 AS place
  FROM roles, unnest('{LOGIN,SUPERUSER,CREATEDB,CREATEROLE,REPLICATION,BYPASSRLS}'::text[]) word,
    replace('rol' || lower(word), 'rollogin', 'rolcanlogin') full_name, replace(full_name, 'superuser', 'super') attribute
  WHERE (restored -> attribute)::bool AND NOT coalesce((current -> attribute)::bool, word <> 'LOGIN')
    AND NOT (has_secret AND word = 'LOGIN')
  UNION ALL
  SELECT NULL, format('ALTER ROLE %%I PASSWORD %%L VALID UNTIL %%L',
    rolname, current ->> 'rolpassword', coalesce(current ->> 'rolvaliduntil', 'infinity')), 0
  FROM roles WHERE NOT has_secret AND (current -> 'rolpassword' <> restored -> 'rolpassword'
    OR (current ->> 'rolvaliduntil')::timestamptz IS DISTINCT FROM rolvaliduntil AND current IS NOT NULL)
  UNION ALL
  SELECT format('%%I in %%s', rolname, roleid::regrole),
    format('REVOKE %%s FROM %%I GRANTED BY %%I CASCADE', roleid::regrole, rolname, pg_get_userbyid(grantor)), admin_option::int
  FROM roles JOIN pg_auth_members ON member = roles.oid WHERE NOT current -> 'groups' ? md5(pg_get_userbyid(roleid))
  ORDER BY place
)
SELECT access, pg_temp.run(statement) FROM changes
"""
SET_PASSWORD = """
SELECT pg_temp.run(format('ALTER ROLE %%I PASSWORD %%L', rolname, %s)) FROM pg_roles WHERE rolname = %s
"""


def record(cluster: Cluster, id: str) -> None:
    """Runs on the member that is restored first, while the leader is still running."""
    disk.write(RECORD, cluster.leader('any').with_options(NO_LIBRARIES).value(ROLES, id=id))


def apply(cluster: Cluster, server: Endpoint, id: str, changes: list[declared.Change], passwords: dict[str, str]) -> list[str]:
    """The passwords are secret names by role. Returns the access of the backup that only the record has removed."""
    def connect(database: str) -> Session:
        return Session(**server.with_options(NO_LIBRARIES, LOCK_TIMEOUT).replace(dbname=database, client_encoding='UTF8').parameters)

    own = [cluster.superuser, cluster.monitor_user, cluster.replication_user, cluster.rewind_user, cluster.pooler_user]
    with connect('postgres') as session:
        session.run(f"SET password_encryption = 'scram-sha-256'; {RUN}")
        system = session.value('SELECT system_identifier FROM pg_control_system()')
        roles = json.loads(disk.read(RECORD) or '{}').get(f'{id} {system}')
        declared.apply(session, changes)
        removed = session.column(RESTRICT, json.dumps(roles), list(passwords), own) if roles else []
        # The manifest takes precedence over the record.
        declared.apply(session, changes if removed else [])
        for role, file in passwords.items():
            session.run(SET_PASSWORD, secret(file), role)
        databases = set(session.column(DATABASES)).intersection(change.database for change in changes)
    for database in databases:
        with connect(database) as session:
            declared.apply(session, changes, database)
    return sorted(set(filter(None, removed)))
