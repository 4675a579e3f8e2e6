using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Planning;

/// <summary>What the server has not, or has otherwise, of the roles and databases of the manifest.</summary>
internal static class ObjectChanges
{
    /// <summary>What it has otherwise or besides, and no deployment changes.</summary>
    public static IEnumerable<string> Fixed(ClusterTopology topology, ClusterState basis) =>
        basis.Objects.IsSeen(out DeclaredObjects? there, out _)
            ? there
                .Fixed(topology)
                .Select(static f => $"{f.What}. {f.Remedy}.")
                .Concat(DatabaseFiles.Changed(topology, there.Found, there.Sums))
                .Concat(there.Others(topology))
                .Concat(LostDatabases(topology, basis).Select(LossWarning))
            : [];

    public static IEnumerable<Blocker> Blockers(ClusterTopology topology, ClusterState basis) =>
        !basis.KeepsObjects
        && basis.Objects.IsSeen(out DeclaredObjects? there, out _)
        && there.DeferredRemoval(topology, basis.FormerTopologies) is { } error
            ? [new($"{error.Message} {error.Remedy}", null)]
            : [];

    public static IEnumerable<Change> Of(ClusterTopology topology, ClusterState basis) =>
        !basis.KeepsObjects && basis.Objects.IsSeen(out DeclaredObjects? there, out _) && !there.Follows
            ? from step in there.Steps(topology, basis.FormerTopologies)
            group step by step.Key with
            {
                Detail = "",
            } into steps
            let shown = ObjectStep.Grouped(steps)[0]
            select new Change(
                shown.Key.Kind == ItemKey.Role ? Subject.Role : Subject.Database,
                shown.Key.Name,
                shown.Key.What,
                shown.From,
                shown.To,
                EffectOf(topology, steps, there.Found)
            )
            : [];

    public static Effect EffectOf(ClusterTopology topology, IEnumerable<ObjectStep> steps, IReadOnlyDictionary<ItemKey, string> found) =>
        OutdatedSessions.NeedPoolerRestart(topology, steps, found) ? Effect.Restart
        : OutdatedSessions.Of(steps, found) is ([], [], [], []) ? Effect.Nothing
        : Effect.Reconnect;

    public static string LossWarning(string database) =>
        $"The database {database} was deployed, but no longer exists. The deployment creates it without its data. To recover the data "
        + "instead, see docs/recovering-data.md.";

    public static IEnumerable<string> LostDatabases(ClusterTopology topology, ClusterState basis) =>
        basis is { KeepsObjects: false, Objects.Known: { Follows: false } there }
            ? LostDatabases(topology, basis, there.Steps(topology, []))
            : [];

    /// <summary>The databases that were deployed and no longer exist. The steps would create them without their data.</summary>
    public static IEnumerable<string> LostDatabases(ClusterTopology topology, ClusterState basis, IEnumerable<ObjectStep> steps) =>
        topology.IsDevelopment || !basis.HasRun || basis.DeployedTopologies.Count == 0
            ? []
            : steps
                .Where(static s => s.Key is { Kind: ItemKey.Database, What: "" })
                .Select(static s => s.Key.Name)
                // A database that only an unfinished deployment declares may not have been created yet.
                .Where(name => basis.DeployedTopologies.All(t => t.Postgres.Databases.Any(d => d.Name == name)));
}
