"""Sends a test alert or a heartbeat through the bundled Alertmanager, and waits until every destination has accepted a notification."""
import collections
import datetime
import json
import re
import secrets
import time
from typing import Any

from hapg_agent.cluster import Cluster
from hapg_agent.common import https
from hapg_agent.common.system import Failure, wait_until

COUNTER = re.compile(r'(?m)^alertmanager_(notification\w+)_total\{integration="(\w+)",receiver_name=(".*")\} (\S+)$')
STARTED, FINISHED, FAILED = 'notifications', 'notification_requests', 'notification_requests_failed'

# The name of a receiver, and an integration such as "email".
Destination = tuple[str, str]


def send_test(cluster: Cluster, address: str, user: str, timeout: float) -> list[dict[str, str]]:
    """Returns the destinations that accepted the alert."""
    destinations = Alertmanager(address, user).deliver(
        {'alertname': 'TestNotification', 'cluster': cluster.name, 'severity': 'critical'},
        {'summary': f'This is a test notification from {cluster.name}', 'description': 'No action is needed.'},
        timeout)
    return [{'receiver': receiver, 'integration': integration} for receiver, integration in destinations]


def send_heartbeat(address: str, user: str, timeout: float) -> None:
    alertmanager = Alertmanager(address, user)

    def regular() -> list[Any]:
        return [alert for alert in alertmanager.get('alerts?filter=alertname%3DHeartbeat') if 'test' not in alert['labels']]

    if not wait_until(regular, timeout, 1):
        raise Failure(f'Alertmanager received no Heartbeat alert within {timeout:.0f} s')
    if any(alert['status']['state'] == 'suppressed' for alert in regular()):
        raise Failure('a silence suppresses the Heartbeat alert')
    alertmanager.deliver({'alertname': 'Heartbeat'}, {}, timeout)


class Alertmanager:
    def __init__(self, address: str, user: str) -> None:
        self.headers = https.basic_login(user, 'prometheus_password') | {'Content-Type': 'application/json'}
        self.address = address

    def call(self, path: str, body: str = '') -> str:
        status, text = https.request('POST' if body else 'GET', f'https://{self.address}/alertmanager/{path}', body, 10, self.headers)
        if status != 200:
            raise Failure(f'Alertmanager returned status {status}: {text}')
        return text

    def get(self, path: str) -> Any:
        return json.loads(self.call(f'api/v2/{path}'))

    def counters(self) -> collections.Counter[tuple[str, Destination]]:
        return collections.Counter({
            (counter, (json.loads(receiver, strict=False), integration)): int(float(value))
            for counter, integration, receiver, value in COUNTER.findall(self.call('metrics'))})

    def destinations(self) -> collections.Counter[Destination]:
        """Counts the entries of each integration, which share their metrics. Alertmanager prints its configuration in a fixed layout."""
        (section,) = re.findall(r'(?ms)^receivers:$(.*?)(?=^\w|\Z)', self.get('status')['config']['original'])
        receivers = re.split(r'(?m)^- name:', section)[1:]
        return collections.Counter({
            (receiver['name'], integration): len(re.findall(r'(?m)^  - ', entries))
            for receiver, text in zip(self.get('receivers'), receivers, strict=True)
            for integration, entries in re.findall(r'(?ms)^  (\w+)_configs:$(.*?)(?=^ {0,2}\w|\Z)', text)})

    def deliver(self, labels: dict[str, str], annotations: dict[str, str], timeout: float) -> list[Destination]:
        test, now = secrets.token_hex(4), datetime.datetime.now(datetime.timezone.utc)
        entries, before = self.destinations(), self.counters()
        self.call('api/v2/alerts', json.dumps([{
            'labels': {**labels, 'test': test},
            'annotations': annotations,
            # An alert that is older than group_wait is sent immediately. Other notifications then rarely change the counters meanwhile.
            'startsAt': (now - datetime.timedelta(minutes=15)).isoformat(),
            'endsAt': (now + datetime.timedelta(seconds=timeout)).isoformat(),
        }]))
        (alert,) = self.get(f'alerts?filter=test%3D%22{test}%22')
        receivers = [receiver['name'] for receiver in alert['receivers']]
        if not (routed := [destination for destination in entries if destination[0] in receivers]):
            raise Failure(f"the receiver {', '.join(receivers)} has no destination")

        def unmuted() -> list[Destination]:
            groups = self.get(f'alerts/groups?filter=test%3D%22{test}%22')
            active = {group['receiver']['name'] for group in groups if group['alerts'][0]['status']['state'] != 'suppressed'}
            muted = {group['receiver']['name'] for group in groups} - active
            if not (result := [destination for destination in routed if destination[0] not in muted]):
                raise Failure('a silence, an inhibition rule or a time interval suppresses the test alert')
            return result

        def waiting() -> list[Destination]:
            counts = self.counters() - before
            if failed := [destination for destination in routed if counts[FAILED, destination]]:
                raise Failure(f'a request to the receiver {describe(failed)} failed')
            return [each for each in unmuted() if counts[FINISHED, each] < max(entries[each], counts[STARTED, each])]

        def accepted() -> bool:
            if waiting():
                return False
            # Alertmanager counts a request before it counts the failure.
            time.sleep(0.5)
            return not waiting()

        # The wait ends before the alert does. Afterward, its group no longer shows whether it is muted.
        if not wait_until(accepted, timeout - 5, 0.5):
            raise Failure(f'the receiver {describe(waiting() or routed)} did not respond, or the group_interval of its route delays '
                          'the notification, so the result is unknown')
        return unmuted()


def describe(destinations: list[Destination]) -> str:
    return ', '.join(f'{receiver} ({integration})' for receiver, integration in destinations)
