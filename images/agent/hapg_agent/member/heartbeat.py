"""Writes the heartbeat rows while this member is the leader."""
import time
from pathlib import Path

from hapg_agent.common import heartbeat, history, service, sql
from hapg_agent.common.postmaster import Server
from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import describe, secret

# A row waits for no replica and no disk. If a crash or a failover loses a row, the archive lacks it too.
OPTIONS = sql.options(14, 'synchronous_commit=off', 'TimeZone=UTC', 'statement_timeout=5s')


def leading_server(data: Path) -> Server | None:
    return None if history.is_standby(data) else Server.ready(str(data))


def write_rows(server: Server) -> None:
    """Uses one session, and returns when the server has ended it."""
    directory, _, port = server.path.rpartition('/.s.PGSQL.')
    with Session(
        host=directory, port=port, user=heartbeat.MONITOR, dbname=heartbeat.MONITOR, password=secret('monitor_password'),
        application_name='heartbeat', connect_timeout=5, options=OPTIONS,
    ) as session:
        session.run(heartbeat.CREATE)
        try:
            while True:
                session.run(heartbeat.WRITE)
                time.sleep(heartbeat.INTERVAL)
        except Error:
            if not session.connection.closed:
                raise


def write_always(data: Path) -> None:
    logged = ''
    while True:
        try:
            if server := leading_server(data):
                write_rows(server)
        except Error as error:
            if leading_server(data) and describe(error) != logged:
                logged = describe(error)
                service.log('heartbeat', f'{logged}; retrying in {heartbeat.INTERVAL} s')
        time.sleep(heartbeat.INTERVAL)
