"""A member of etcd that answers with its own failure counts as one that does not answer.

Its HTTP gateway outlives its gRPC server by a moment, and tells of a request that was cut off by an error such as "malformed header". To
Patroni an error in answer to the renewal of its lease is a lost lock: the leader stops PostgreSQL at once, and asks neither another member
of etcd nor, in failsafe mode, its replicas.
"""
import json

# gRPC's Canceled, Unknown, Internal and Unavailable. All that etcd says about a key or a lease has another code.
FAILURES = (1, 2, 13, 14)


def raise_for_failure(response):
    """Raises what Patroni takes for a broken connection."""
    # A stream, such as that of renewals, may have begun with 200.
    if not response.data.startswith(b'{' if response.status >= 400 else b'{"error"'):
        return
    try:
        answer, _ = json.JSONDecoder().raw_decode(response.data.decode())
    except ValueError:
        return
    error = answer['error'] if isinstance(answer.get('error'), dict) else answer
    if error.get('code', error.get('grpc_code')) in FAILURES:
        raise ConnectionError(f'etcd request failed: {error}')
