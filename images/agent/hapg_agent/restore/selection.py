"""Selects the backup for a restore. The two modules that decide come with the request, because the image may have older versions."""
import os

import recovery_path  # type: ignore[import]
from hapostgres_repository import Unreadable  # type: ignore[import]

from hapg_agent.common.system import Failure, Json
from hapg_agent.member import installation


def select(kind: str, target: str, backup: str, corrupt: list[str], other_cluster: bool, earlier_version: int | None) -> Json:
    os.environ['HAPG_OTHER_CLUSTER'] = 'yes' if other_cluster else ''
    with installation.lent(earlier_version):
        return choose(kind, target, backup, corrupt, partial=False)


def refuse(reason: str, remedy: str, mistaken: bool = True) -> Json:
    return {'path': None, 'refusal': {'reason': reason, 'remedy': remedy, 'mistaken': mistaken}}


def choose(kind: str, target: str, backup: str, corrupt: list[str], partial: bool) -> Json:
    try:
        path = recovery_path.plan(kind, target, backup, tuple(corrupt), partial)
        path['last_timeline'] = path.pop('lastTimeline')
        return {'path': path, 'refusal': None}
    except recovery_path.NoWay as refusal:
        reason, remedy = refusal.args
        return refuse(reason, remedy, isinstance(refusal, recovery_path.Mistaken))
    except Unreadable as error:
        raise Failure(str(error)) from None
