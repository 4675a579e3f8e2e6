namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Every finding, from a snapshot: the worst first.</summary>
internal static class Diagnosis
{
    public static IReadOnlyList<Finding> Of(ClusterTopology topology, Snapshot snapshot) => [.. new[]
            {
                // First, because it explains why members are down.
                BackupFindings.Restores(topology, snapshot),
                SwarmFindings.Of(topology, snapshot),
                HostFindings.Of(snapshot),
                ClusterFindings.Of(topology, snapshot.State),
                DurabilityFindings.Of(topology, snapshot.State),
                BackupFindings.Of(topology, snapshot),
                snapshot.Unseen.Select(static u => new Finding(
                    Severity.Problem,
                    "doctor",
                    $"not everything could be read, so the cluster's health is uncertain: {u}",
                    "Fix what the message names, then run 'doctor' again."
                )),
            }.SelectMany(static f => f).OrderByDescending(static f => f.Severity)];
}
