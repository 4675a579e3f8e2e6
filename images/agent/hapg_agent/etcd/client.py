"""A client for etcd's JSON gateway. The gateway omits empty fields, and returns 64-bit numbers as strings."""
import base64
import json

from hapg_agent import network
from hapg_agent.cluster import Cluster
from hapg_agent.common.system import Failure, Json, retry


class Unavailable(Failure):
    """No etcd member executed the request. A write may still have been applied."""


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def put(key: str, value: str) -> Json:
    return {'request_put': {'key': encode(key), 'value': encode(value)}}


class Client:
    def __init__(self, endpoints: list[str]) -> None:
        self.endpoints = list(endpoints)

    @staticmethod
    def of(cluster: Cluster, *members: str) -> 'Client':
        return Client([f'https://{cluster.host(member)}:{cluster.etcd_port}' for member in members])

    def call(self, method: str, timeout: float = 5, **request: object) -> Json:
        """Tries one member after the other. A rejection explains a failure better than another member's silence."""
        errors, rejections = [], set()
        for endpoint in list(self.endpoints):
            try:
                status, text = network.request('POST', f'{endpoint}/v3/{method}', json.dumps(request), timeout)
                if status == 200:
                    return json.loads(text)
                rejections.add(json.loads(text).get('message', text) if text.startswith('{') else f'status {status}: {text}')
            except OSError as error:
                errors.append(str(error))
            self.endpoints.append(self.endpoints.pop(0))
        raise Unavailable('; '.join(sorted(rejections)) or f"no etcd member responded ({'; '.join(errors)})")

    def get(self, key: str, timeout: float = 5) -> tuple[str, int]:
        """Returns the value and its revision. The value is empty if the key does not exist."""
        for entry in self.call('kv/range', timeout, key=encode(key)).get('kvs', []):
            return base64.b64decode(entry.get('value', '')).decode(), int(entry['mod_revision'])
        return '', 0


def read(cluster: Cluster, members: list[str], key: str, patience: float) -> str:
    return retry(lambda: Client.of(cluster, *members).get(key)[0], patience)


def write(cluster: Cluster, members: list[str], key: str, value: str, patience: float) -> None:
    retry(lambda: Client.of(cluster, *members).call('kv/txn', success=[put(key, value)]), patience)
