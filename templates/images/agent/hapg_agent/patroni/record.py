"""Whether etcd has a record of the cluster, and the part that hapg takes in the election otherwise."""
import dataclasses

from hapg_agent.cluster import Cluster
from hapg_agent.common.election import DECISION, Election, eligible
from hapg_agent.common.system import Json
from hapg_agent.etcd.client import Client
from hapg_agent.member.directory import DATA


def read(cluster: Cluster, members: list[str], prefix: str) -> Json:
    election = Election(Client.of(cluster, *members).call, prefix)
    # A member with the image of an earlier release writes 'initialize' when it starts, and no report.
    lost = election.is_needed and bool(election.reports or 'initialize' not in election.keys)
    return dataclasses.asdict(election.verdict(cluster.members)) | {
        'lost': lost, 'configuration': election.keys.get('config', ''), 'eligible': eligible(election.reports),
        'waiting': [name for name, report in election.reports.items() if report['waiting']],
    }


def examine(cluster: Cluster, members: list[str], prefix: str, member: str, priority: int) -> None:
    """Reports for a member that is stopped, or whose Patroni was already running when etcd lost its data."""
    Election(Client.of(cluster, *members).call, prefix).report(member, DATA, priority, cluster.members, waiting=False)


def select(cluster: Cluster, members: list[str], prefix: str, member: str) -> None:
    Election(Client.of(cluster, *members).call, prefix).put(DECISION, member)
