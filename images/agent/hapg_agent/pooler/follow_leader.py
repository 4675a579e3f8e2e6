"""Keeps PgBouncer's connections at the leader, which HAProxy of the same host has found.

HAProxy judges by Patroni's answers, and tells its verdict on a unix socket in a volume that both containers mount. PgBouncer connects to a
name whose address is in a hosts file of its own: Swarm's name server may lack a member for a minute.

While nobody leads, PgBouncer is paused: clients wait for the next leader, and until each pool has logged in there, since PgBouncer would
answer them with the error of the last login, at the former one. Sessions at a former leader end at once, also where its host is frozen or
cut off. Where HAProxy says nothing, nothing is changed.
"""
import contextlib
import os
import socket
import struct
import threading
import time
from typing import Container, Iterator, NamedTuple, Optional

from hapg_agent.common import service
from hapg_agent.pooler.console import Refusal, Session
from hapg_agent.pooler.import_route import ImportRoute, Route

STATE = '/run/hapg/state.sock'
HOSTS = '/run/pgbouncer/hosts'
# The entrypoint writes this address to the hosts file.
NO_LEADER = '127.0.0.1 '
HOLD = '/run/pgbouncer/hold'
# The health check reads its modification time.
HEARTBEAT = '/run/pgbouncer/follow-leader.alive'

# Seconds between two looks.
PAUSE = 0.1

# Seconds for which logins that a new leader refuses are tried again.
PATIENCE = 1

# Seconds for two slow logins in a row: of the role that looks up the others, and of one of those.
LONGEST_HOLD = 6

# The role and the database of the pool that looks up passwords.
LOOKUPS = ('pgbouncer', 'postgres')

# The name that auth_query returns for a role that cannot log in. Its pools never have a server connection.
UNKNOWN_ROLE = 'pg_unknown'

# HAProxy's numbers: of a server that is not used, and of the result of its last check.
DOWN = '0'
FAILED, PASSED = '2', '3'


class Leader(NamedTuple):
    member: str
    address: str


def judge(state: str, leader: Optional[Leader]) -> Optional[Leader]:
    """Returns the leader according to "show servers state", or None if there is none. If that is uncertain, the leader is unchanged."""
    _, names, *lines = state.splitlines()
    rows = [dict(zip(names.lstrip('# ').split(), line.split())) for line in lines]
    servers = {row['srv_name']: row for row in rows if row.get('be_name') == 'primary'}
    # Right after its start HAProxy has servers that are up and were never checked.
    leading = [Leader(name, s['srv_addr']) for name, s in servers.items() if s['srv_op_state'] != DOWN and s['srv_check_result'] == PASSED]
    if len(leading) == 1:
        return leading[0]
    former = servers.get(leader.member) if leader else None
    lost = former is not None and former['srv_op_state'] == DOWN and former['srv_check_result'] == FAILED
    return None if lost and not leading else leader


def ask_proxy(command: str) -> str:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(2)
        connection.connect(STATE)
        connection.sendall(f'{command}\n'.encode())
        return b''.join(iter(lambda: connection.recv(65536), b'')).decode()


def end_sessions(console: Session, *addresses: Optional[str]) -> None:
    """Of clients whose server is not at these addresses. HAProxy looks after those that read from replicas, by a unix socket."""
    links = {row['link'] for row in console.run('SHOW SERVERS') if row['link'] and row['addr'] not in (*addresses, 'unix')}
    if links:
        for client in console.run('SHOW CLIENTS'):
            if client['ptr'] in links:
                unless(console, f"KILL_CLIENT {client['id']}", 'client not found')


def unless(console: Session, command: str, done: str) -> None:
    """A command that may have nothing left to do, as its refusal then says."""
    try:
        console.run(command)
    except Refusal as refusal:
        if done not in str(refusal):
            raise


@contextlib.contextmanager
def clients_held() -> Iterator[None]:
    """Whoever comes by the network is not read, as hold-clients.c does it; no longer than this, whatever happens here."""
    def until(moment: float) -> None:
        # PgBouncer has mapped the file, so it must not become shorter.
        with open(os.open(HOLD, os.O_WRONLY | os.O_CREAT, 0o600), 'wb', buffering=0) as file:
            file.write(struct.pack('=q', int(moment * 1000)))

    until(time.monotonic() + LONGEST_HOLD + 1)
    try:
        yield
    finally:
        until(0)


def use(user: str, database: str) -> None:
    """A pool. One whose last login failed refuses its next client with that error, and only then tries again."""
    with contextlib.suppress(OSError), Session(user, database) as client:
        client.run(';')


def without_server(pool: dict[str, str]) -> bool:
    connected = [int(pool[column]) for column in pool if column.startswith('sv_') and column != 'sv_login']
    return pool['database'] != 'pgbouncer' and not any(connected)


def read_pools(console: Session) -> dict[tuple[str, str], dict[str, str]]:
    return {(pool['user'], pool['database']): pool for pool in console.run('SHOW POOLS') if pool['user'] != UNKNOWN_ROLE}


def log_in(console: Session, names: Container[tuple[str, str]]) -> None:
    """Waits until each of the named pools has a server connection.

    A pool may never get one, because its role may not connect or its database is gone. The function therefore waits only for each pool's
    first login. Clients then get the error of that login.
    """
    start = progress = time.monotonic()
    users: dict[tuple[str, str], threading.Thread] = {}
    begun: set[tuple[str, str]] = set()
    failed: set[tuple[str, str]] = set()
    while True:
        lacking = {name: pool for name, pool in read_pools(console).items() if name in names and without_server(pool)}
        under_way = {name for name, pool in lacking.items() if int(pool['sv_login'])}
        now = time.monotonic()
        if (begun | under_way) - failed:
            progress = now
        failed |= (begun - under_way) & lacking.keys()
        begun = under_way
        if not lacking or now > min(progress + PATIENCE, start + LONGEST_HOLD):
            return
        # PgBouncer rejects and logs every attempt while the pool's own login, or that for the password lookup, is in progress.
        for pool in set() if LOOKUPS in under_way else lacking.keys() - under_way:
            if pool not in users or not users[pool].is_alive():
                users[pool] = threading.Thread(target=use, args=pool, daemon=True)
                users[pool].start()
        time.sleep(0.01)


class Pooler:
    def __init__(self, name: str, import_name: str) -> None:
        self.name = name
        self.import_name = import_name
        self.paused: Optional[Session] = None

    def pause(self) -> None:
        """PAUSE answers only when the last session has ended, and nobody needs to wait for that."""
        self.paused = Session()
        self.paused.send('PAUSE')

    def wait(self, route: Route) -> None:
        self.pause()
        with Session() as console:
            end_sessions(console, route.relay)
        say('no leader is available; pausing clients')

    def follow(self, leader: Leader, route: Route) -> None:
        with open(f'{HOSTS}.new', 'w', encoding='ascii') as file:
            file.write(f'{leader.address} {self.name}\n')
            if self.import_name:
                file.write(f'{route.relay or leader.address} {self.import_name}\n')
        os.replace(file.name, HOSTS)
        with Session() as console:
            console.run('RECONNECT')
            end_sessions(console, leader.address, route.relay)
            with clients_held():
                # A later pool has no cached error. It cannot log in before its first client has authenticated.
                existing = read_pools(console)
                unless(console, 'RESUME', 'not paused')
                log_in(console, existing)
        if self.paused:
            self.paused.connection.close()
            self.paused = None
        say(f'routing to leader {leader.member} at {leader.address}' + (', and imports to their source' if route.relay else ''))


def say(text: str) -> None:
    service.log('follow-leader', text)


def has_had_leader() -> bool:
    """A new pooler is paused until it has a leader. After a restart of only this process, the pooler keeps its sessions."""
    with open(HOSTS, encoding='ascii') as file:
        return not file.read().startswith(NO_LEADER)


def main(name: str, import_name: str = '') -> None:
    pooler = Pooler(name, import_name)
    imports = ImportRoute(import_name)
    if import_name:
        imports.start()
    leader: Optional[Leader] = None
    done = has_had_leader()
    trouble = ''
    while True:
        try:
            found = judge(ask_proxy('show servers state primary'), leader)
            if found != leader:
                leader, done = found, False
            route = imports.wanted
            if not done or route != imports.applied:
                if not leader:
                    pooler.wait(route)
                elif route.paused:
                    pooler.pause()
                else:
                    pooler.follow(leader, route)
                done, imports.applied = True, route
            trouble = ''
        except (OSError, ValueError, KeyError) as error:
            if str(error) != trouble:
                trouble = str(error)
                say(f'could not check or update the route to the leader: {trouble}')
        with open(HEARTBEAT, 'wb'):
            pass
        imports.changed.wait(PAUSE)
        imports.changed.clear()
