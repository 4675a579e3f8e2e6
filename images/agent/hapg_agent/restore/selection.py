"""Selects the backup for a restore."""
from hapg_agent.common.system import Json
from hapg_agent.repository import recovery_path
from hapg_agent.storage import installation


def select(kind: str, target: str, backup: str, corrupt: list[str], other_cluster: bool, earlier_version: int | None) -> Json:
    with installation.lent(earlier_version):
        return choose(kind, target, backup, corrupt, other_cluster=other_cluster)


def refuse(reason: str, remedy: str, mistaken: bool = True) -> Json:
    return {'path': None, 'refusal': {'reason': reason, 'remedy': remedy, 'mistaken': mistaken}}


def choose(kind: str, target: str, backup: str, corrupt: list[str], partial: bool = False, other_cluster: bool = False) -> Json:
    try:
        return {'path': recovery_path.plan(kind, target, backup, tuple(corrupt), partial, other_cluster), 'refusal': None}
    except recovery_path.NoWay as refusal:
        reason, remedy = refusal.args
        return refuse(reason, remedy, isinstance(refusal, recovery_path.Mistaken))
