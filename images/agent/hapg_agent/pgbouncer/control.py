"""Reads and resumes the poolers through their consoles."""
from hapg_agent import network
from hapg_agent.cluster import Cluster, login
from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Failure, Json, read_each
from hapg_agent.pgbouncer import load


def console(cluster: Cluster, address: str, admin: bool = True) -> Endpoint:
    user, password = (cluster.pooler_user, 'pgbouncer_password') if admin else (cluster.monitor_user, 'monitor_password')
    return login(cluster.poolers.host, cluster.poolers.port, user, password).replace(hostaddr=address, dbname='pgbouncer')


def pools(cluster: Cluster) -> Json:
    return read_each(lambda address: load.show(console(cluster, address, admin=False), 'POOLS'), network.addresses(cluster.poolers.tasks))


def states(cluster: Cluster, resume: bool) -> Json:
    """The states are 'active', 'paused', 'suspended' and 'resumed'. The load of a pooler that holds its clients is not read."""
    def read(address: str) -> Json:
        state = ' '.join(name for name, value in console(cluster, address).rows('SHOW STATE', timeout=15) if value == 'yes')
        if resume and state == 'paused':
            release(cluster, address)
            state = 'resumed'
        return {'state': state, 'load': load.read(console(cluster, address)) if state == 'active' and not resume else None}

    return read_each(read, network.addresses(cluster.poolers.tasks))


def reconnect(cluster: Cluster) -> Json:
    """Each server connection is replaced when no client uses it."""
    return read_each(lambda address: console(cluster, address).psql('RECONNECT', timeout=15), network.addresses(cluster.poolers.tasks))


def release(cluster: Cluster, address: str) -> None:
    try:
        console(cluster, address).psql('RESUME', timeout=5)
    except Failure as failure:
        if 'not paused' not in str(failure):
            raise
