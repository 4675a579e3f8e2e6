"""The examination of a source, and the import service."""
import dataclasses
import http.server
import json
import multiprocessing
import os
import socket
import ssl
import threading
import time
from collections.abc import Callable
from typing import Any

from hapg_agent.common import tls
from hapg_agent.common.https import keep_alive
from hapg_agent.common.session import Error
from hapg_agent.common.system import Failure, Json, describe
from hapg_agent.declared import Change
from hapg_agent.importer import differences, examination, relay, sql, watchdog
from hapg_agent.importer.client import CONTROL_PORT
from hapg_agent.importer.context import Context
from hapg_agent.importer.poolers import Poolers
from hapg_agent.importer.service import Service
from hapg_agent.importer.settings import Settings, log

POOLER_PORT = 8441
ROW_CHECK_SECONDS = 30


class Control(http.server.BaseHTTPRequestHandler):
    server: Any

    def do_POST(self) -> None:
        try:
            result = self.server.request(self.path[1:])
        except (Failure, Error) as error:
            log(f'{self.path[1:]} failed: {describe(error)}')
            result = {'error': describe(error)}
        body = json.dumps(result).encode()
        self.send_response_only(200)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def listen(address: str, port: int, context: ssl.SSLContext, handle: Callable[[socket.socket], object]) -> None:
    def greet(connection: socket.socket) -> None:
        try:
            keep_alive(connection)
            connection.settimeout(30)
            handle(context.wrap_socket(connection, server_side=True))
        except OSError as error:
            log(f'a connection to port {port} failed: {error}')

    def accept(listener: socket.socket) -> None:
        while True:
            threading.Thread(target=greet, args=[listener.accept()[0]], daemon=True).start()

    threading.Thread(target=accept, args=[socket.create_server((address, port))], daemon=True).start()


def connect(settings: Settings, source: sql.Server) -> Context:
    while True:
        try:
            return Context(settings, source, sql.cluster_of(settings), Poolers())
        except (Failure, Error) as error:
            log(f'waiting for the cluster: {describe(error)}')
            time.sleep(2)


def serve(settings: Settings) -> None:
    os.umask(0o077)
    source = sql.source_of(settings)
    context = connect(settings, source)
    # This is the address on the backend network. Nothing listens on the application network, which only provides egress.
    address = context.store.session.value('SELECT host(inet_client_addr())')
    # The port is open before the relay has started, so that an early login waits for it.
    listener = socket.create_server((address, settings.member_port))
    # In its own process, the relay does not compete with the streams for the interpreter lock.
    relaying = multiprocessing.get_context('spawn').Process(
        target=relay.run, args=[settings, listener, source.parameters.get('sslrootcert')], daemon=True
    )
    relaying.start()
    service: Any = Service(context, address)
    threading.Thread(target=watchdog.run, args=[context.cluster, service.progress], daemon=True).start()
    listen(address, POOLER_PORT, tls.server(), context.poolers.add)
    listen(address, CONTROL_PORT, tls.server(verifies_clients=True), lambda connection: Control(connection, ('', 0), service))
    while relaying.is_alive():
        service.maintain()
        time.sleep(1)
    raise Failure('the relay has exited')


def examine(settings: Settings, changes: list[Change]) -> Json:
    os.umask(0o077)
    cluster = sql.cluster_of(settings) if settings.members else None
    return dataclasses.asdict(examination.examine(settings, sql.source_of(settings), cluster, ROW_CHECK_SECONDS, changes))


def compare(settings: Settings) -> dict[str, str]:
    """Returns the differences of the complete copy."""
    os.umask(0o077)
    source, cluster = sql.source_of(settings), sql.cluster_of(settings)
    # This selects the leader.
    cluster.connect().connection.close()
    return {key: text for database in settings.databases for key, text in differences.find(settings, source, cluster, database).items()}
