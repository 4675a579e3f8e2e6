"""Compares and changes the passwords of roles."""
import base64
import dataclasses
import hashlib
import hmac

from hapg_agent.cluster import Cluster
from hapg_agent.common.sql import quote
from hapg_agent.common.system import Failure, retry, secret

# Neither the log nor pg_stat_statements may contain a verifier.
UNLOGGED = [
    'log_statement=none', 'log_min_duration_statement=-1', 'log_min_duration_sample=-1', 'log_min_error_statement=panic',
    'pg_stat_statements.track_utility=off',
]
LOOKUP_ROLES = r'''
SELECT format('CREATE ROLE %I LOGIN IN ROLE %I', :'second', :'lookup')
WHERE :'second' <> '' AND NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname = :'second') \gexec
SELECT format('DROP ROLE %I', rolname) FROM pg_catalog.pg_roles WHERE rolname = :'drop' \gexec
'''
SET_VERIFIER = r'''
\getenv verifier HAPG_VERIFIER
ALTER ROLE :"role" PASSWORD :'verifier';
'''


def matches(role: str, secret: str, stored: str) -> bool:
    """Compares a password or verifier with rolpassword. A login would fill the log and depend on pg_hba.conf."""
    if secret == stored:
        return True
    if not stored.startswith('SCRAM-SHA-256$'):
        return stored == 'md5' + hashlib.md5((secret + role).encode()).hexdigest()
    iterations, salt, _, server_key = stored.replace('$', ':').split(':')[1:]
    # A role chooses its own verifier, and could make this computation take hours.
    salted = hashlib.pbkdf2_hmac('sha256', secret.encode(), base64.b64decode(salt), min(int(iterations), 1_000_000))
    return hmac.digest(salted, b'Server Key', 'sha256') == base64.b64decode(server_key)


def change(cluster: Cluster, leader: str | None, roles: dict[str, str], waits: bool, second: str, dropped: str) -> None:
    """The roles come with the names of their secrets. The second role is created with the privileges of the poolers' role."""
    cluster = dataclasses.replace(cluster, members=[leader] if leader else cluster.members)
    for member in cluster.members if waits else []:
        try:
            retry(lambda: cluster.as_superuser(member).replace(password='').psql('SELECT 1'), 60, 0.5)
        except Failure as failure:
            raise Failure(f'{member} does not accept certificate authentication for the superuser: {failure}') from None
    # A repair names the leader. Its commits wait for no replica, because the replicas may be locked out.
    server = cluster.open(leader).with_options('synchronous_commit=local') if leader else cluster.writable_leader()
    server = server.with_options(*UNLOGGED)
    server.psql(LOOKUP_ROLES, second=second, lookup=cluster.pooler_user, drop=dropped)
    if leader and cluster.superuser in roles:
        # An expired password is rejected like a wrong one.
        server.psql("ALTER ROLE CURRENT_USER VALID UNTIL 'infinity'")
    for role, file in roles.items():
        try:
            # The server receives only a verifier: the given one, or the one that psql computes.
            if (password := secret(file)).startswith('SCRAM-SHA-256$'):
                server.psql(SET_VERIFIER, hidden={'HAPG_VERIFIER': password}, role=role, VERBOSITY='terse')
            else:
                server.psql(f'{password}\n{password}\n', rf'--command=\password {quote(role)}', VERBOSITY='terse')
        except Failure as failure:
            raise Failure(f"could not change the password of {role}: {str(failure).rpartition('again: ')[2]}") from None
