"""Keeps a member from leading if etcd has no record of the cluster and another member may have newer data.

election wait     runs before Patroni, and returns when Patroni may start
election check    runs before a promotion and after initdb, and ends its parent process if the member must not lead
"""
import contextlib
import http.client
import json
import os
import signal
import socket
import ssl
import sys
import time
from concurrent.futures import as_completed
from pathlib import Path

import psutil  # type: ignore[import]
import yaml  # type: ignore[import]
from hapg_agent.common import history
from hapg_agent.common.election import DECISION, MEMBERS, Election, Verdict
from hapg_agent.common.system import TIME_SCALE, Json, background, describe

# While this file exists, the health check does not expect Patroni to run.
WAITING = Path('/tmp/electing')
INTERVAL = 0.5


def read_settings() -> Json:
    settings: Json = {}
    for file in sorted(Path('/etc/patroni').glob('*.yml')):
        for key, value in (yaml.load(file.read_bytes(), yaml.CSafeLoader) or {}).items():
            settings[key] = settings.get(key, {}) | value if isinstance(value, dict) else value
    return settings


class Member:
    def __init__(self, settings: Json) -> None:
        self.name, self.etcd, self.data = settings['name'], settings['etcd3'], Path(settings['postgresql']['data_dir'])
        self.prefix = f"{settings['namespace']}/{settings['scope']}"
        self.priority = 0 if settings['tags'].get('nofailover') else settings['tags'].get('failover_priority', 1)
        configurations = (settings['bootstrap']['dcs'], history.saved_configuration(self.data) or {})
        self.members = sorted({name for configuration in configurations for name in configuration.get(MEMBERS, [])})
        self.logged = self.responding = ''

    def log(self, text: str) -> None:
        if text != self.logged:
            print(f'election: {text}', file=sys.stderr, flush=True)
        self.logged = text

    def call(self, method: str, **request: object) -> Json:
        """Reads from all etcd members at once, so that a failed one does not delay a failover. Writes go to the one that responded."""
        if method != 'kv/range':
            return self.send(self.responding, method, request)
        host, port = self.etcd['hosts'][0].split(':')
        # Patroni's own connections work even if Swarm's DNS does not.
        connected = {c.raddr.ip for c in psutil.net_connections('tcp4') if c.status == 'ESTABLISHED' and c.raddr.port == int(port)}
        requests = {background(self.send, address, method, request): address for address in connected or socket.gethostbyname_ex(host)[2]}
        for future in as_completed(requests):
            if not future.exception():
                break
        self.responding = requests[future]
        return future.result()

    def send(self, address: str, method: str, request: Json) -> Json:
        host, port = self.etcd['hosts'][0].split(':')
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        tls.load_verify_locations(self.etcd['cacert'])
        tls.load_cert_chain(self.etcd['cert'], self.etcd['key'])
        with contextlib.closing(http.client.HTTPConnection(host, int(port))) as connection:
            connection.sock = tls.wrap_socket(socket.create_connection((address, int(port)), 5 * TIME_SCALE), server_hostname=host)
            connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.request('POST', f'/v3/{method}', json.dumps(request))
            response = connection.getresponse()
            if response.status != 200:
                raise OSError(response.read().decode(errors='replace'))
            return json.load(response)

    def wait(self) -> None:
        reported = False
        while (election := Election(self.call, self.prefix)).is_needed:
            if not reported or self.name not in election.reports:
                election.withdraw(self.name)
                election.report(self.name, self.data, self.priority, self.members, waiting=True)
                WAITING.touch()
                reported = True
            elif (verdict := election.verdict(self.members)) == Verdict(None, {}):
                self.log('no member has any data, so a new cluster is created')
                election.put(DECISION, '')
            elif verdict == Verdict(self.name, {}):
                self.log('etcd has no record of the cluster. This member was selected as the leader')
                # In maintenance mode, Patroni does not write the key that 'resume' must change.
                if 'config' not in election.keys and (saved := history.saved_configuration(self.data) or {}).get('pause'):
                    election.put('config', json.dumps(saved))
                return
            else:
                reasons = [f'{name} {reason}' for name, reason in verdict.obstacles.items()] or [f'{verdict.candidate} must lead first']
                self.log(f"etcd has no record of the cluster. Waiting, because {'; '.join(reasons)}")
                time.sleep(INTERVAL)
        election.close()

    def check(self) -> None:
        election = Election(self.call, self.prefix)
        if election.is_needed and election.verdict(self.members) != Verdict(self.name, {}):
            self.log('etcd has no record of the cluster. Restarting to compare the data of all members')
            # After a mere failure of this hook, Patroni would write the record. It has no handler for this signal.
            os.kill(os.getppid(), signal.SIGUSR1)
            sys.exit(1)


def main(command: str) -> None:
    settings = read_settings()
    # The configuration of an earlier release does not list the members.
    if MEMBERS not in settings.get('bootstrap', {}).get('dcs', {}):
        return
    member = Member(settings)
    while len(member.members) > 1:
        try:
            {'wait': member.wait, 'check': member.check}[command]()
            break
        except (OSError, http.client.HTTPException) as error:
            member.log(f'waiting for etcd: {describe(error)}')
            time.sleep(INTERVAL)
    WAITING.unlink(missing_ok=True)


if __name__ == '__main__':
    main(sys.argv[1])
