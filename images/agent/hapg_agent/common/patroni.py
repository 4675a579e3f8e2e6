"""The client of Patroni's REST API."""
import contextlib
import dataclasses
import json
import ssl

from hapg_agent.common import https
from hapg_agent.common.system import SECRETS, Failure, Json

EARLIER_PASSWORD = 'restapi_password.earlier'


def is_leading(status: Json) -> bool:
    """The argument is the response to GET /patroni."""
    return status.get('state') == 'running' and status.get('role') in ('primary', 'master', 'standby_leader')


@dataclasses.dataclass(frozen=True)
class Api:
    """By default, the API of the member in this container. Only a request that changes something needs a client certificate."""
    host: str = 'localhost'
    port: int = 8008
    user: str = 'patroni'
    context: ssl.SSLContext | None = None

    def send(self, method: str, path: str, body: str = '', timeout: float = 8) -> tuple[int, str]:
        url = f'https://{self.host}:{self.port}{path}'
        if method == 'GET':
            return https.request(method, url, body, timeout, None, self.context)
        # During a rotation, some members still have the earlier password.
        for password in ('restapi_password', EARLIER_PASSWORD):
            status, text = https.request(method, url, body, timeout, https.basic_login(self.user, password), self.context)
            if status != 401 or not (SECRETS / EARLIER_PASSWORD).exists():
                break
        return status, text

    def get(self, path: str, timeout: float = 8) -> Json:
        status, text = self.send('GET', path, timeout=timeout)
        if status == 200:
            with contextlib.suppress(ValueError):
                return json.loads(text)
        raise Failure(f"{self.host.partition('.')[0]} returned no valid response for {path} (status {status})")
