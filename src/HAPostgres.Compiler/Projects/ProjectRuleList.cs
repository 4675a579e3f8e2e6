namespace HAPostgres.Projects;

/// <summary>The rules that compare the manifests of a project.</summary>
internal static class ProjectRuleList
{
    public static IReadOnlyList<ProjectRule> All { get; } =
    [
        new SharedPortRule(),
        new SharedLabelsRule(),
        new SharedDataDirectoryRule(),
        new SharedRepositoryRule(),
        new SharedRemoteRepositoryRule(),
        new SharedNetworkRule(),
        new SharedSubnetRule(),
        new SharedHostMemoryRule(),
        new SharedSecretRule(),
        new StandbyDiffersRule(),
        new StandbyLimitsRule(),
        new StandbySuccessionRule(),
        new StandbyHostsRule(),
        new SharedStandbySlotRule(),
        new StandbyNameRule(),
        new StandbyBehaviourRule(),
        new StandbyWayDiffersRule(),
        new ImportFromClusterRule(),
    ];
}
