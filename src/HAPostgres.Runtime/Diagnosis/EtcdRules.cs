using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>etcd needs a quorum and free space.</summary>
internal sealed class EtcdRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    private const double NearQuota = 0.8;

    private IReadOnlyList<EtcdView> Members => State.Etcd.Known ?? [];

    public override IEnumerable<Finding> Find() => [.. Unhealthy(), .. Alarm(), .. Storage()];

    /// <param name="enough">If this many members are healthy, the others are not reported.</param>
    public IEnumerable<Finding> Unhealthy(int enough = int.MaxValue) =>
        from member in Members
        where !member.Healthy && Members.Count(static m => m.Healthy) < enough
        select Symptom("etcd-unhealthy", member.Name, "the etcd member does not respond to quorum reads").SeeLog("member").Fails("etcd");

    public IEnumerable<Finding> Alarm()
    {
        if (Members.SelectMany(static m => m.Alarms).Distinct().ToList() is not { Count: > 0 } alarms)
            yield break;
        Finding alarm = Outage("etcd-alarm", "etcd", $"etcd rejects writes (active alarm: {string.Join(" and ", alarms)})").Fails("etcd");
        yield return alarms.Contains("NOSPACE")
            ? alarm.Run(Hapg("deploy"), "to compact and defragment etcd").Advise("If the alarm returns, raise etcd.quotaBackend.")
            : alarm.Advise("Check the member's 'logs' and the etcd documentation.");
    }

    private IEnumerable<Finding> Storage()
    {
        // etcd 3.5.1 to 3.5.19 does not persist a promotion.
        foreach (string member in State.StoredAsLearners.Known ?? [])
            yield return Warning("etcd-learner", member, "the voting member is recorded as a learner and would lose its vote with etcd 3.6")
                .Advise("When all etcd members are healthy, run 'deploy' to remove and re-add the member.")
                .Advise("Alternatively, update etcd to 3.5.26 or later, which repairs the record.");
        ByteSize quota = Manifest.Etcd.QuotaBackend;
        foreach (EtcdView member in Members.Where(m => m.DatabaseSize?.Bytes > NearQuota * quota.Bytes))
            yield return Warning("etcd-size", member.Name, $"the database size is {member.DatabaseSize}, near the quota of {quota}")
                .For("member", Defragment);

        Finding Defragment(Finding finding, string name) =>
            finding
                .Advise($"Run this on its host: docker exec $(docker ps -qf name={Manifest.Name}_{name}) entrypoint etcdctl defrag.")
                .Advise("History is compacted every hour. If the database does not shrink, raise etcd.quotaBackend.");
    }
}
