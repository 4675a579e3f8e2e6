namespace HAPostgres.Runtime.Planning;

/// <summary>
/// Tells a change of the manifest from one that somebody made in the swarm: the latter is none against what was deployed last.
/// </summary>
internal static class DriftDetection
{
    public static IReadOnlyList<Change> Mark(
        IReadOnlyList<Change> changes,
        ClusterTopology topology,
        DesiredState desired,
        ClusterState basis
    )
    {
        if (basis.Deployed is not { } deployed)
            return changes;
        ClusterState then = basis with { Specs = deployed.Services, Dynamic = Observation.Seen(deployed.Dynamic) };
        HashSet<(Subject, string, string)> edited =
        [
            .. Planner
                .Services(topology, desired, then, static _ => Effect.Nothing)
                .Concat(SettingChanges.Of(topology, then, desired.Dynamic, static _ => Effect.Nothing))
                .Select(Place),
        ];
        return
        [
            .. changes.Select(c =>
                (c.Subject == Subject.Service || c is { Subject: Subject.Setting, Path.Length: > 0 }) && !edited.Contains(Place(c))
                    ? c with
                    {
                        ByHand = true,
                    }
                    : c
            ),
        ];
    }

    private static (Subject, string, string) Place(Change change) => (change.Subject, change.Name, change.Path);
}
