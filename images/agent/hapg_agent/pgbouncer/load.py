"""How many clients a pooler has, and which of its pools keep clients waiting."""
import csv
import datetime
import io

from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import Json

Row = dict[str, str]


def show(console: Endpoint, subject: str) -> list[Row]:
    return list(csv.DictReader(io.StringIO(console.psql(f'SHOW {subject}', '--csv', timeout=15), newline='')))


def last_request(connections: list[Row]) -> datetime.datetime:
    return datetime.datetime.fromisoformat(max(connection['request_time'] for connection in connections)[:19])


def read(console: Endpoint) -> Json:
    """The console accepts logins beyond max_client_conn. Its own connection is not counted."""
    rows = console.rows('SHOW LISTS; SHOW CONFIG;', timeout=15)
    values = {row[0]: row[1] for row in rows}
    waiting = [pool for pool in show(console, 'POOLS') if int(pool['cl_waiting']) and int(pool['maxwait'])]
    return {
        'clients': int(values['used_clients']) - 1, 'max_clients': int(values['max_client_conn']),
        'waiting': describe(console, waiting) if waiting else [],
    }


def describe(console: Endpoint, pools: list[Row]) -> list[Json]:
    servers = show(console, 'SERVERS')
    # The newest request is this one, so it tells the pooler's time.
    now = last_request(show(console, 'CLIENTS'))
    found = []
    for pool in pools:
        own = [server for server in servers if (server['database'], server['user']) == (pool['database'], pool['user'])]
        busy = [server for server in own if server['state'] == 'active']
        found.append({
            'database': pool['database'], 'role': pool['user'], 'clients': int(pool['cl_waiting']), 'servers': len(busy),
            'longest_wait_seconds': int(pool['maxwait']),
            'silent_seconds': int((now - last_request(busy)).total_seconds()) if busy else int(pool['maxwait']),
        })
    return found
