namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Every finding, from a snapshot: the worst first.</summary>
internal static class Diagnosis
{
    public static IReadOnlyList<Finding> Of(ClusterTopology topology, Snapshot snapshot) => [.. new[]
            {
                // First, because it explains why members are down.
                snapshot.Unfinished.IsSeen(out var unfinished, out _)
                    ? unfinished
                        .Select(OperationStatus.Of)
                        .Select(static o => new Finding(Severity.Problem, o.Operation, o.Description, o.Remedy))
                    : [],
                SwarmFindings.Of(topology, snapshot),
                HostFindings.Of(snapshot),
                ClusterFindings.Of(topology, snapshot.State),
                DurabilityFindings.Of(topology, snapshot.State),
                BackupFindings.Of(topology, snapshot),
                snapshot.Unseen.Select(static u => new Finding(
                    Severity.Problem,
                    "doctor",
                    $"the check is incomplete, could not read {u}",
                    "Fix the cause, then run 'doctor' again."
                )),
            }.SelectMany(static f => f).OrderByDescending(static f => f.Severity)];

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
