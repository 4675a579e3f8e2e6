"""Keeps the server connections of all roles within one total, and gives them to the pools that need them.

PgBouncer limits each role (max_user_connections) but has no limit for all roles together. If a role is at its limit, PgBouncer does
not close the role's idle connections to other databases, because auth_query gives the role separate credentials for each database.
This program therefore watches the admin console, appends the current limits to a copy of the configuration, and reloads that copy.
If the program stops, the last limits remain in effect.
"""
import contextlib
import itertools
import os
import time
from collections import Counter
from collections.abc import Iterable
from typing import NamedTuple

from hapg_agent.common import service
from hapg_agent.pooler.connection_shares import Budget, Pool, Role, can_be_listed, pool_cap
from hapg_agent.pooler.console import Refusal, Session
from hapg_agent.pooler.pool_entries import Entries, Follower

LIMITED = '/run/pgbouncer/limited.ini'
# The health check reads its modification time.
HEARTBEAT = '/run/pgbouncer/share-connections.alive'

# The name of the admin console, and of the role that runs auth_query. That role has a fixed limit outside the total.
PGBOUNCER = 'pgbouncer'

# Seconds between two steps. During a shortage, a server connection is closed after being idle for as long.
INTERVAL = 0.2
# Seconds for which pool sizes and the short idle timeout stay unchanged, to avoid a reload in every step.
SETTLE = 1
# Seconds after the last shortage until min_pool_size applies again.
MINIMUM_SUSPENDED = 300
# Steps between two calls of keep_databases.
KEEP_EVERY = 15


class Configuration:
    """The rendered pgbouncer.ini, which ends with the section [pgbouncer], and the entries from Patroni."""

    def __init__(self, text: str, entries: Entries | None = None, earlier: Iterable[str] = ()) -> None:
        """PgBouncer closes the sessions of a database whose entry is removed, so the earlier names keep an entry."""
        self.text, self.entries = text, entries
        databases, users = entries or Entries({}, {})
        sections: dict[str, dict[str, str]] = {}
        section: dict[str, str] = {}
        for line in text.splitlines():
            if line.startswith('['):
                section = sections.setdefault(line.strip('[]'), {})
            elif '=' in line and not line.startswith(';'):
                key, value = line.split('=', 1)
                section[key.strip()] = value.strip()
        self.settings = sections['pgbouncer']
        self.lookups = sections.get('users', {}).get(PGBOUNCER, '')
        self.users = {
            name: dict(pair.split('=') for pair in value.split())
            for name, value in (users | sections.get('users', {})).items()
            if name != PGBOUNCER
        }
        routes = sections.get('databases', {})
        # The connect_query of a route depends on the pool modes, so it must come from the same file.
        replicas = next((route for route in routes.values() if ' dbname=' in route), None)
        self.databases = {
            name: f'{route} {settings}'
            for name, settings in (dict.fromkeys(earlier, '') | databases).items()
            if (route := replicas if settings.startswith('dbname=') else routes.get(name, routes['*']))
        }

    def number(self, role: str, key: str) -> int:
        return int(self.users.get(role, {}).get(key) or self.settings['default_pool_size' if key == 'pool_size' else key])

    def ceiling(self, role: str) -> int:
        return self.number(role, 'max_user_connections')

    @property
    def ceilings(self) -> dict[str, int]:
        return {name: self.ceiling(name) for name in self.users}

    def capacity(self, role: str) -> int:
        return min(self.number(role, 'pool_size') + self.number(role, 'reserve_pool_size'), self.number(role, 'max_db_connections'))


class Limits(NamedTuple):
    # Only roles whose limit is above 1.
    roles: dict[str, int]
    caps: dict[str, int]
    close_idle: bool = False
    suspend_minimum: bool = False
    end_lookups: bool = False


def write(configuration: Configuration, limits: Limits, names: list[str]) -> None:
    """Lists every role, because PgBouncer keeps the settings of a role that a reload omits."""
    default = min((limits.roles.get(name, 1) for name in names if not can_be_listed(name)), default=1)
    lines = [configuration.text, '; Added by share-connections.', f'max_user_connections = {default}']
    if limits.suspend_minimum:
        lines.append('min_pool_size = 0')
    if limits.close_idle:
        lines.append(f'server_idle_timeout = {INTERVAL}')
    lines += ['[databases]', *(f'{name} = {value}' for name, value in configuration.databases.items()), '[users]']
    if limits.end_lookups:
        # This is the shortest timeout that a role can have.
        lines.append(f'{PGBOUNCER} = {configuration.lookups} query_timeout=1')
    for name in filter(can_be_listed, names):
        settings = configuration.users.get(name, {}) | {'max_user_connections': str(limits.roles.get(name, 1))}
        if cap := limits.caps.get(name):
            size = min(cap, configuration.number(name, 'pool_size'))
            settings |= {'pool_size': str(size), 'reserve_pool_size': str(cap - size)}
        lines.append(f'{name} = ' + ' '.join(f'{key}={value}' for key, value in settings.items()))
    with open(f'{LIMITED}.new', 'w', encoding='utf-8') as file:
        file.write('\n'.join(lines) + '\n')
    os.replace(file.name, LIMITED)


def read_roles(console: Session, configuration: Configuration, rows: list[dict[str, str]]) -> list[Role]:
    pools: dict[str, list[Pool]] = {}
    for row in rows:
        if row['database'] != PGBOUNCER:
            held = sum(int(value) for column, value in row.items() if column.startswith('sv_'))
            idle = int(row['sv_idle']) + int(row['sv_used'])
            pool = Pool(row['database'], configuration.capacity(row['user']), int(row['sv_active']), idle, held, int(row['cl_waiting']))
            pools.setdefault(row['user'], []).append(pool)
    limits = {row['name']: int(row['max_user_connections']) for row in console.run('SHOW USERS') if row['name'] != PGBOUNCER}
    return [Role(name, configuration.ceiling(name), limit, pools.get(name, [])) for name, limit in limits.items()]


def has_outdated_lookup(console: Session, pools: list[dict[str, str]]) -> bool:
    """Whether a login waits for a password lookup on a former leader. KILL_CLIENT cannot end a client that has not logged in."""
    return any(row['user'] == PGBOUNCER and int(row['sv_active']) for row in pools) and any(
        (row['user'], row['state'], row['close_needed']) == (PGBOUNCER, 'active', '1') for row in console.run('SHOW SERVERS')
    )


def shrink(console: Session, role: Role, cap: int) -> None:
    """Takes connections from the role's largest pool if another pool or role needs them.

    A pool with waiting clients passes each released connection to its next client, even above its size. After RECONNECT, PgBouncer closes
    each connection when its client releases it. No session or transaction is interrupted.
    """
    deprived = role.held > role.limit or (role.held == role.limit and any(pool.waiting and pool.held < cap for pool in role.pools))
    oversized = {pool.database for pool in role.pools if pool.waiting and pool.held > cap}
    if not (deprived and oversized):
        return
    servers = console.run('SHOW SERVERS')
    # RECONNECT aborts the server logins of every role in the database. PgBouncer would then reject clients with that cached login error.
    oversized -= {row['database'] for row in servers if row['state'] == 'new'}
    staying = Counter(
        row['database'] for row in servers if row['user'] == role.name and row['database'] in oversized and row['close_needed'] == '0'
    )
    for database, count in staying.most_common(1):
        if count > cap:
            run_for(console, 'RECONNECT', database)


def keep_databases(console: Session) -> None:
    """Marks the databases that have clients as active.

    PgBouncer can mark a database as idle while its only client waits for auth_query. Unless another login or a command names the database,
    PgBouncer then disconnects that client after autodb_idle_timeout. SHOW DATABASES omits idle databases.
    """
    used = {row['database'] for row in console.run('SHOW POOLS') if int(row['cl_active']) or int(row['cl_waiting'])}
    for database in used - {row['name'] for row in console.run('SHOW DATABASES')}:
        run_for(console, 'ENABLE', database)


def run_for(console: Session, command: str, database: str) -> None:
    quoted = database.replace('"', '""')
    # A name that is not UTF-8 cannot be sent back. That must not stop the limits of other pools, or fail the health check.
    with contextlib.suppress(Refusal):
        console.run(f'{command} "{quoted}"')


class Governor:
    def __init__(self, text: str, total: int, follower: Follower) -> None:
        self.follower = follower
        self.configuration = Configuration(text, follower.entries)
        self.budget = Budget(total, self.configuration.ceilings)
        self.applied: Limits | None = None
        self.caps: dict[str, int] = {}
        self.capped_at = self.shortage_at = float('-inf')

    def step(self, console: Session) -> None:
        if (entries := self.follower.entries) != self.configuration.entries:
            self.configuration = Configuration(self.configuration.text, entries, self.configuration.databases)
            self.budget.declare(self.configuration.ceilings)
            self.applied = None
        pools = console.run('SHOW POOLS')
        roles = read_roles(console, self.configuration, pools)
        decision = self.budget.decide(roles)
        now = time.monotonic()
        if decision.close_idle:
            self.shortage_at = now
        raised = {name: limit for name, limit in decision.limits.items() if limit > 1}
        if now - self.capped_at >= SETTLE or not self.applied or raised != self.applied.roles:
            listed = [role for role in roles if can_be_listed(role.name)]
            self.caps = {role.name: cap for role in listed if (cap := pool_cap(role, decision.limits[role.name]))}
            self.capped_at = now
        since = now - self.shortage_at
        limits = Limits(raised, self.caps, since < SETTLE, since < MINIMUM_SUSPENDED, has_outdated_lookup(console, pools))
        if limits != self.applied:
            self.applied = None
            write(self.configuration, limits, list(dict.fromkeys([*(role.name for role in roles), *self.configuration.users])))
            console.run('RELOAD')
            self.applied = limits
        for role in roles:
            if role.name in self.caps:
                shrink(console, role, self.caps[role.name])

    def run(self) -> None:
        reported = ''
        while True:
            try:
                with Session() as console:
                    for number in itertools.count():
                        self.step(console)
                        if number % KEEP_EVERY == 0:
                            keep_databases(console)
                        open(HEARTBEAT, 'wb').close()
                        reported = ''
                        time.sleep(INTERVAL)
            except OSError as error:
                # The socket does not exist until PgBouncer has started.
                if str(error) != reported and not isinstance(error, FileNotFoundError):
                    reported = str(error)
                    service.log('share-connections', f'the limits remain unchanged: {error}')
                time.sleep(INTERVAL)


def prepare(path: str, total: int, follower: Follower) -> Governor:
    """Writes the initial limits, unless an earlier process has written limits."""
    with open(path, encoding='utf-8') as file:
        governor = Governor(file.read(), total, follower)
    if not os.path.exists(LIMITED):
        write(governor.configuration, Limits(governor.budget.divide([]), {}), list(governor.configuration.users))
    return governor
