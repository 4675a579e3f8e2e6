"""The names and ports that every request contains, and the logins that jobs use."""
import dataclasses
from pathlib import Path

from hapg_agent.common import sql
from hapg_agent.common.etcd import Client
from hapg_agent.common.patroni import Api
from hapg_agent.common.system import SECRETS, TIME_SCALE, Failure, secret, wait_until

# DDL that waits for a lock blocks all later queries on the same object.
LOCK_TIMEOUT = 'lock_timeout=5s'
# A library that cannot be loaded makes every login fail.
NO_LIBRARIES = 'session_preload_libraries='
COMMITS_WAIT = '''
NOT pg_is_in_recovery() AND current_setting('synchronous_standby_names') <> ''
  AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))
'''
# In seconds. After a promotion, the replicas reconnect within this time.
REPLICA_WAIT = 15


def login(host: str, port: int, user: str, password: str) -> sql.Endpoint:
    """The password is the name of a secret. libpq ignores the client certificate if the job does not mount it."""
    return sql.Endpoint(
        host=host, port=str(port), user=user, password=secret(password), connect_timeout=str(5 * TIME_SCALE), sslmode='verify-full',
        sslrootcert=f'{SECRETS}/ca.crt', sslcert=f'{SECRETS}/internal-client.crt', sslkey=f'{SECRETS}/internal-client.key',
    )


def fall_back(server: sql.Endpoint, failure: Failure) -> sql.Endpoint:
    """Uses template1 if a login has failed because the database postgres was closed or dropped. Raises any other failure."""
    if 'FATAL: database "postgres"' not in str(failure):
        raise failure
    return server.replace(dbname='template1')


@dataclasses.dataclass(frozen=True)
class Frontend:
    """The poolers or the proxies. Any container on their network can join the name `tasks`, so each must present a certificate."""
    tasks: str
    host: str
    port: int


@dataclasses.dataclass(frozen=True)
class Cluster:
    name: str
    domain: str
    members: list[str]
    port: int
    rest_port: int
    etcd_port: int
    superuser: str
    monitor_user: str
    replication_user: str
    rewind_user: str
    rest_user: str
    pooler_user: str
    poolers: Frontend
    proxies: Frontend

    def host(self, service: str) -> str:
        return f'{service}.{self.domain}'

    def etcd(self, *members: str) -> Client:
        return Client([f'https://{self.host(member)}:{self.etcd_port}' for member in members])

    def patroni(self, member: str) -> Api:
        return Api(self.host(member), self.rest_port, self.rest_user)

    def as_monitor(self, host: str, port: int) -> sql.Endpoint:
        return login(host, port, self.monitor_user, 'monitor_password').replace(dbname=self.monitor_user)

    def as_superuser(self, *members: str) -> sql.Endpoint:
        """Jobs run in the members' image, which tells the version. SQL_ASCII disables conversion, so it works with every database."""
        version = min(int(program.parents[1].name) for program in Path('/usr/lib/postgresql').glob('*/bin/postgres'))
        options = sql.options(version, 'client_encoding=SQL_ASCII', 'lc_messages=C', 'client_min_messages=warning', LOCK_TIMEOUT)
        return login(','.join(map(self.host, members)), self.port, self.superuser, 'superuser_password').replace(options=options)

    def open(self, member: str) -> sql.Endpoint:
        """Tests a login for diagnosis and repair."""
        server = self.as_superuser(member).with_options(NO_LIBRARIES)
        try:
            server.psql('', timeout=15)
        except Failure as failure:
            return fall_back(server, failure)
        return server

    def leader(self, role: str = 'read-write') -> sql.Endpoint:
        """Selects one host, because libpq would try a replica first, which may not have a new database yet."""
        server = self.as_superuser(*self.members).replace(target_session_attrs=role)
        return server.replace(host=server.with_options(NO_LIBRARIES).value(r'\echo :HOST'))

    def writable_leader(self) -> sql.Endpoint:
        """Requires that a commit can complete. A commit that waits for a replica cannot be canceled, and keeps its locks after the job."""
        server = self.leader()
        if not wait_until(lambda: server.with_options(NO_LIBRARIES).value(f'SELECT {COMMITS_WAIT}') == 'f', REPLICA_WAIT * TIME_SCALE, 0.5):
            raise Failure("no replica can confirm a commit. Bring back a replica, or run 'resume --unreplicated'")
        return server
