"""Reads and writes single keys."""
from hapg_agent.cluster import Cluster
from hapg_agent.common.etcd import put
from hapg_agent.common.system import retry


def read(cluster: Cluster, members: list[str], key: str, patience: float) -> str:
    return retry(lambda: cluster.etcd(*members).get(key)[0], patience)


def write(cluster: Cluster, members: list[str], key: str, value: str, patience: float) -> None:
    retry(lambda: cluster.etcd(*members).call('kv/txn', success=[put(key, value)]), patience)
