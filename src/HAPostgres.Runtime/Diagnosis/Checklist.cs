using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The findings as the checks of <c>verify</c>. A check passes if no finding names it.</summary>
internal static class Checklist
{
    public static IReadOnlyList<Check> Of(ClusterTopology topology, ClusterState state)
    {
        IReadOnlyList<Finding> findings = Findings.Of(topology, state);
        bool fails = findings.Any(static f => f.Checks.Count > 0);
        // A finding that no check covers is listed if it explains a failure, or if a deployment would repair it.
        var failures =
            from finding in findings
            from name in finding.Checks.Count == 0 && (finding.Steps.Count > 0 || (fails && finding.IsCause))
                ? [finding.Id]
                : finding.Checks
            group Describe(finding, name) by name into texts
            select new Check(texts.Key, false, string.Join("; ", texts.Distinct()));
        var subjects = Subjects(topology, state).Select(static s => new Check(s.Name, true, s.Detail));
        return [.. subjects.Concat(failures).GroupBy(static c => c.Name).Select(static same => same.Last())];
    }

    /// <summary>Merges checks that failed for the same reason. For display only: JSON lists each check.</summary>
    public static IEnumerable<Check> Grouped(IEnumerable<Check> checks) =>
        checks
            .GroupBy(static c => c.Passed ? c : c with { Name = "" })
            .Select(static g => g.Key with { Name = string.Join(", ", g.Select(static c => c.Name)) });

    private static string Describe(Finding finding, string check) =>
        (finding.Where == check ? finding.What : finding.Quote)
        + (finding.Role == FindingRole.Symptom || finding.Remedy.Length == 0 ? "" : $". {finding.Remedy.TrimEnd('.')}");

    private static string Comparison(IReadOnlyList<EtcdView> etcd) =>
        etcd.Count < 2 ? ""
        : etcd.Where(static m => m.Copy is null).Select(static m => m.Name).ToList() is [_, ..] unknown
            ? $"; could not compare the data of {string.Join(", ", unknown)}"
        : ", with the same data";

    private static IEnumerable<(string Name, string Detail)> Subjects(ClusterTopology topology, ClusterState state)
    {
        if (state.Members.Known is { } view)
        {
            int synchronous = view.Members.Count(static m => m.IsSynchronous),
                wanted = view.IsStandby ? 0 : topology.Patroni.SynchronousReplicas;
            yield return ("leader", $"{view.Leader?.Name} ({view.Leader?.State})");
            yield return ("replicas", string.Join(", ", view.Replicas.Select(static r => r.Name)));
            yield return ("timeline", $"{view.Leader?.Timeline}");
            yield return ("lag", string.Join(", ", view.Replicas.Select(static r => $"{r.Name} {r.Lag} B")));
            yield return ("synchronous", $"{topology.Patroni.SynchronousMode}: {synchronous} synchronous, {wanted} required");
            yield return ("pause", "automatic failover is on");
            yield return ("pending restart", "none");
        }
        if (state.Etcd.Known is { } etcd)
            yield return ("etcd", $"{etcd.Count} of {etcd.Count} members healthy{Comparison(etcd)}");
        foreach (Check test in state.Tests)
            yield return (test.Name, test.Detail);
        if (state.History.Known is { } history)
            yield return ($"history of {topology.StandbyOf!.Cluster}", $"{history}");
        foreach (PatroniMember member in topology.Patroni.Members.Where(_ => state.Settings.Known is not null))
            yield return ($"parameters of {member.Name}", $"all {topology.Postgres.Parameters.Count} match the manifest");
        string declared =
            $"{Plural.Of(topology.Postgres.Roles.Count, "role")} and {Plural.Of(topology.Postgres.Databases.Count, "database")}";
        if (state.Objects.Known is { } objects)
            yield return (DeclaredObjects.Name, $"{declared} {(objects.Follows ? "are replicated" : "match the manifest")}");
        if (state.Certificates.Known is { } all && all.MinBy(static c => c.Ends) is { } first)
            yield return ("certificates", $"{first.File} {first.End(state.At)} (earliest of {all.Count})");
    }
}
