"""The part that hapg takes in the election of a leader."""
import dataclasses

from hapg_agent.cluster import Cluster
from hapg_agent.common import history
from hapg_agent.common.etcd import Client
from hapg_agent.common.system import Failure, Json, retry
from hapg_agent.election.comparison import eligible
from hapg_agent.election.record import CONFIRMATION, Operations, Record
from hapg_agent.election.voters import Voters
from hapg_agent.election.witness import Witness
from hapg_agent.storage.directory import DATA


def open_record(cluster: Cluster, members: list[str], prefix: str) -> Record:
    return Record(cluster.etcd(*members).call, prefix)


def voters(record: Record) -> Json | None:
    found, leader = Voters.parse(record.sync), record.sync.get('leader')
    return {'leader': leader, 'names': sorted(found.names), 'copies': found.copies} if leader else None


def read(cluster: Cluster, members: list[str], prefix: str) -> Json:
    record = open_record(cluster, members, prefix)
    waiting = [name for name, report in record.reports.items() if report['waiting']]
    diverged = {name: witness['diverged'] for name, witness in record.witnesses.items() if witness['diverged']}
    if record.exists:
        # A diverged member always waits, so that says nothing about the record while other members can elect a leader.
        lost = not record.leader and any(name not in diverged or not record.members for name in waiting)
    else:
        # A member with the image of an earlier release writes 'initialize' when it starts, and no report.
        lost = not record.is_waived and bool(record.reports or 'initialize' not in record.values)
    verdict = record.verdict(cluster.members)
    verified = [name for name, witness in record.witnesses.items() if not (witness['unverified'] or record.first_doubted_timeline(name))]
    return dataclasses.asdict(verdict) | {
        'lost': lost, 'configuration': record.values.get('config', ''), 'eligible': eligible(record.reports), 'waiting': waiting,
        'diverged': diverged, 'voters': voters(record), 'unexamined': sorted(verdict.obstacles.keys() - record.reports.keys()),
        'verified': verified,
    }


def examine(cluster: Cluster, members: list[str], prefix: str, member: str, priority: int) -> None:
    """Reports for a member that is stopped, or whose Patroni was already running when etcd lost its record."""
    open_record(cluster, members, prefix).report(member, DATA, priority, cluster.members, waiting=False)


def select(cluster: Cluster, members: list[str], prefix: str, member: str) -> bool:
    """Returns False, and changes nothing, if a member leads."""
    record = open_record(cluster, members, prefix)
    return not (record.exists and record.leader) and record.select(member)


def confirm(cluster: Cluster, members: list[str], prefix: str) -> None:
    """Lets the previous leader start alone. 'stop' has recorded in the swarm which member that is."""
    open_record(cluster, members, prefix).put(CONFIRMATION, '')


def discard(cluster: Cluster, member: str, port: int, prefix: str) -> None:
    """Deletes all keys of the cluster from the only etcd member, on a port that Patroni does not use.

    After a forced quorum, etcd can skip a write without a response. It skips none after the first one that it has acknowledged.
    """
    client = Client([f'https://{cluster.host(member)}:{port}'])
    retry(lambda: client.call('kv/txn', success=Operations(prefix).delete('')), 60)


def release() -> None:
    """Makes a diverged member start Patroni, which replaces the data without starting PostgreSQL."""
    if not Witness.load(DATA).diverged:
        raise Failure('the member has not diverged')
    history.mark_unusable(DATA)
