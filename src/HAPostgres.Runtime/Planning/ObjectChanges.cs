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
            : [];

    public static IEnumerable<Blocker> Blockers(ClusterTopology topology, ClusterState basis) =>
        !basis.KeepsObjects
        && basis.Objects.IsSeen(out DeclaredObjects? there, out _)
        && there.DeferredRemoval(topology, basis.DeployedTopologies) is { } error
            ? [new($"{error.Message} {error.Remedy}", null)]
            : [];

    public static IEnumerable<Change> Of(ClusterTopology topology, ClusterState basis) =>
        !basis.KeepsObjects && basis.Objects.IsSeen(out DeclaredObjects? there, out _) && !there.Follows
            ? ObjectStep
                .Grouped(there.Steps(topology, basis.DeployedTopologies))
                .Select(static s => new Change(
                    s.Key.Kind == ItemKey.Role ? Subject.Role : Subject.Database,
                    s.Key.Name,
                    s.Key.What,
                    s.From,
                    s.To,
                    Effect.Nothing
                ))
            : [];
}
