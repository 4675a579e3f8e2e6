using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Planning;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>etcd's record must be current, and the leader must have every member's commits.</summary>
internal sealed class ElectionRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public override IEnumerable<Finding> Find() => [.. Diverged(), .. Record()];

    public IEnumerable<Finding> Diverged() =>
        from member in State.Active(Deployed)
        let reason = State.Record.Known?.Diverged.GetValueOrDefault(member.Name)
        where reason is not null
        let what = $"the member stays stopped, because it may have commits that the leader lacks: {reason}"
        select KeepCommits(Problem("member-diverged", member.Name, what).Fails("replicas"));

    private IEnumerable<Finding> Record()
    {
        DeployedMember[] members = State.Active(Deployed);
        // A cluster whose bootstrap has failed has no record either.
        var readable = members.Where(m => State.Directory(m.Host, m.Data) is { HoldsDatabase: true }).Select(static m => m.Name);
        bool hasData = readable.Any() || members.Any(m => State.Server(m.Name) is { Error: null });
        if (State.Record.Known is not { Lost: true } record || !hasData)
            yield break;
        RepairStep.Rejoin step = new(members.Where(m => State.Server(m.Name) is { Primary: true }).ToList() is [var one] ? one.Name : null);
        // The repair examines each member that has not reported its data, if its directory can be read.
        record = record.Without(readable.Intersect(record.Unexamined));
        yield return step.Primary is not null || record.Obstacles.Count == 0
            ? Repair(Outage("etcd-record-lost", "etcd", $"{ClusterRecord.Missing}, so no failover is possible"), step)
            : Repair(Outage("election-blocked", "etcd", record.Reason).First(ClusterRecord.BringBack), step)
                .Advise(ClusterRecord.AcceptLoss);
    }
}
