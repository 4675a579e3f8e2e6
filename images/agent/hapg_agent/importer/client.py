"""Forwards a request from hapg to the import service, which may be from an earlier release."""
import contextlib
import json
import re

from hapg_agent.cluster import Cluster
from hapg_agent.common import https
from hapg_agent.common.system import Failure, Json, retry

CONTROL_PORT = 8440


def send(cluster: Cluster, command: str) -> Json:
    """The error code is 'rejected' if the service responded with an error."""
    url = f"https://{cluster.host('import')}:{CONTROL_PORT}"
    if command != 'status':
        # The service may be starting. If it does not, the request reports the error.
        with contextlib.suppress(OSError):
            retry(lambda: https.request('POST', f'{url}/status', timeout=None), 120)
    response = json.loads(https.request('POST', f'{url}/{command}', timeout=None)[1])
    if 'error' in response:
        raise Failure(response['error'], 'rejected')
    # The service tests the relay only for some commands.
    return {'relay_works': None, 'relay_problem': None} | {re.sub('(?=[A-Z])', '_', key).lower(): value for key, value in response.items()}
