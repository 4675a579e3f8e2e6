using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Every finding, the most severe first.</summary>
internal static class Diagnosis
{
    public static IReadOnlyList<Finding> Of(ClusterTopology topology, ClusterState cluster, DoctorFacts facts)
    {
        IEnumerable<OperationStatus> unfinished = facts.Unfinished.IsSeen(out var all, out _) ? all.Select(OperationStatus.Of) : [];
        Finding[] findings =
        [
            // First, because it explains why members are down.
            .. unfinished.Select(static o => Finding.Problem(o.Operation, o.Description, o.Remedy)),
            .. new SwarmFindings(topology, cluster, facts).All(),
            // The advice is for dedicated database hosts.
            .. HostFindings.Of(facts).Where(f => !topology.IsDevelopment || f.Severity != Severity.Advice),
            .. ClusterFindings.Of(topology, cluster),
            .. DurabilityFindings.Of(topology, cluster),
            .. BackupFindings.Of(topology, cluster, facts.At),
            .. (cluster.IsAsked ? Unseen(cluster) : []).Concat(facts.Unseen).Select(Incomplete),
        ];
        return [.. findings.OrderByDescending(static f => f.Severity)];
    }

    private static Finding Incomplete(string unseen) =>
        Finding.Problem("doctor", $"the check is incomplete, could not read {unseen}", "Fix the cause, then run 'doctor' again.");

    private static IEnumerable<string> Unseen(ClusterState cluster) =>
        [
            .. cluster.Members.Unseen("Patroni members"),
            .. cluster.Etcd.Unseen("etcd"),
            .. cluster.StoredAsLearners.Unseen("etcd databases"),
            .. cluster.Poolers.Unseen("poolers"),
            .. cluster.Database.Unseen("the database"),
            .. cluster.Objects.IsAsked ? cluster.Objects.Unseen(DeclaredObjects.Name) : [],
            .. cluster.Certificates.IsAsked ? cluster.Certificates.Unseen("certificates") : [],
            .. cluster.History.IsAsked ? cluster.History.Unseen("the primary cluster's timeline history") : [],
            .. cluster.Backups.IsAsked ? cluster.Backups.Unseen("backups") : [],
            .. cluster.Backups.IsSeen(out BackupReport? backups, out _) ? backups.Unseen : [],
        ];

    /// <summary>Merges findings that differ only in their host, member or service. For display only: JSON lists each finding.</summary>
    public static IReadOnlyList<Finding> Grouped(IEnumerable<Finding> findings) =>
        [
            .. findings
                .Distinct()
                .GroupBy(static f => (f.Severity, f.What, Remedy: f.SharedRemedy ?? f.Remedy))
                .Select(static g =>
                    g.Count() == 1
                        ? g.First()
                        : new Finding(g.Key.Severity, string.Join(", ", g.Select(static f => f.Where)), g.Key.What, g.Key.Remedy)
                ),
        ];
}
