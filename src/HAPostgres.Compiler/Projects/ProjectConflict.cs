namespace HAPostgres;

/// <summary>A manifest among others.</summary>
/// <param name="Suppressed">The rules that it suppresses.</param>
internal sealed record ProjectManifest(string Path, ClusterTopology Topology, EquatableArray<string> Suppressed);

/// <summary>What two manifests cannot both have. Names settings instead of places: see <see cref="ProjectRules.Locate"/>.</summary>
/// <param name="Path">The second manifest, at which the conflict is reported.</param>
/// <param name="Settings">The values at fault there, the likeliest first.</param>
/// <param name="OtherPath">The first manifest.</param>
/// <param name="OtherSettings">The values that they conflict with.</param>
internal sealed record ProjectConflict(
    RuleDescriptor Rule,
    string Message,
    string Path,
    EquatableArray<string> Settings,
    string OtherPath,
    EquatableArray<string> OtherSettings
)
{
    internal EquatableArray<EquatableArray<ManifestEdit>> Advice { get; init; }
}
