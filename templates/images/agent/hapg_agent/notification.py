"""Sends a test alert through the bundled Alertmanager, and waits until a receiver has accepted a notification."""
import base64
import collections
import datetime
import json
import re
import secrets
import time

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Failure, secret, wait_until

COUNTER = re.compile(r'(?m)^alertmanager_notification_requests_(failed_)?total\{.*receiver_name="(.*)"\} (\S+)$')


def send_test(cluster: Cluster, address: str, user: str, timeout: float) -> list[str]:
    """Returns the names of the receivers."""
    login = base64.b64encode(f"{user}:{secret('prometheus_password')}".encode()).decode()
    headers = {'Authorization': f'Basic {login}', 'Content-Type': 'application/json'}

    def call(path: str, body: str = '') -> str:
        status, text = network.request('POST' if body else 'GET', f'https://{address}/alertmanager/{path}', body, 10, **headers)
        if status != 200:
            raise Failure(f'Alertmanager returned status {status}: {text}')
        return text

    def count() -> collections.Counter[tuple[str, bool]]:
        """Counts all requests, and the failed ones, by receiver."""
        counts: collections.Counter[tuple[str, bool]] = collections.Counter()
        for failed, receiver, value in COUNTER.findall(call('metrics')):
            counts[receiver, bool(failed)] += int(float(value))
        return counts

    before, test = count(), secrets.token_hex(4)
    call('api/v2/alerts', json.dumps([{
        'labels': {'alertname': 'TestNotification', 'cluster': cluster.name, 'severity': 'critical', 'test': test},
        'annotations': {'summary': f'This is a test notification from {cluster.name}', 'description': 'No action is needed.'},
        'endsAt': (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=timeout)).isoformat(),
    }]))
    (alert,) = json.loads(call(f'api/v2/alerts?filter=test%3D{test}'))
    receivers = [receiver['name'] for receiver in alert['receivers']]
    if alert['status']['state'] == 'suppressed':
        raise Failure('a silence or an inhibition rule suppresses the test alert')
    if not (active := [name for name in receivers if (name, False) in before]):
        raise Failure(f"the receiver {', '.join(receivers)} has no destination")
    if not wait_until(lambda: all((count() - before)[name, False] for name in active), timeout, 1):
        raise Failure(f'no receiver responded within {timeout:.0f} s, so the result is unknown')
    # Alertmanager counts a request before it counts the failure.
    time.sleep(0.5)
    if rejecting := [name for name, failed in count() - before if failed and name in active]:
        raise Failure(f"a request to the receiver {', '.join(rejecting)} failed")
    return active
