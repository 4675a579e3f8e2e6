namespace HAPostgres.Projects;

internal sealed class StandbyDiffersRule : ProjectRule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9303", "A standby cluster is incompatible with its primary cluster", RuleSeverity.Error);

    public override IEnumerable<Conflict> Check(IReadOnlyList<ProjectManifest> manifests)
    {
        foreach (ProjectManifest standby in manifests)
        {
            if (
                standby.Topology.StandbyOf is not { } followed
                || manifests.FirstOrDefault(m => m.Topology.Name == followed.Cluster) is not { } other
            )
                continue;
            foreach ((string setting, string otherSetting, string message) in Differences(standby.Topology, followed, other.Topology))
                yield return new Conflict(Descriptor, message, standby, EquatableArray.Of(setting), other, EquatableArray.Of(otherSetting));
        }
    }

    private static IEnumerable<(string Setting, string Other, string Message)> Differences(
        ClusterTopology standby,
        StandbyTopology followed,
        ClusterTopology other
    )
    {
        (string Setting, string Here, string There)[] same =
        [
            ("postgres.version", $"{standby.Postgres.Version}", $"{other.Postgres.Version}"),
            ("postgres.superuser", standby.Postgres.Superuser, other.Postgres.Superuser),
            ("postgres.replicationUser", standby.Postgres.ReplicationUser, other.Postgres.ReplicationUser),
        ];
        foreach ((string setting, string here, string there) in same.Where(static s => s.Here != s.There))
            yield return (
                setting,
                setting,
                $"{setting} is {here} here and {there} in {other.Name}, but {standby.Name} is a physical copy of that cluster. "
                    + $"Set it to {there}"
            );
        if (followed.Hosts.Count > 0 && other.HAProxy.Unpublished)
            yield return (
                "standbyOf.hosts",
                "haproxy.published",
                $"{other.Name} does not publish its leader port, so {standby.Name} cannot connect. Remove haproxy.published "
                    + $"from {other.Name}"
            );
        else if (followed.Hosts.Count > 0 && followed.Port != other.HAProxy.PrimaryPort)
            yield return (
                "standbyOf.port",
                "haproxy.primaryPort",
                $"{other.Name} publishes its leader on port {other.HAProxy.PrimaryPort}, not on {followed.Port}. Set "
                    + $"standbyOf.port to {other.HAProxy.PrimaryPort}"
            );
        if (followed.Slot is { } slot && !other.Patroni.Slots.Any(s => s.Name == slot && s.Database is null))
            yield return (
                "standbyOf.slot",
                "patroni.slots",
                $"{other.Name} has no physical slot \"{slot}\", so {standby.Name} cannot stream. Add {{ \"name\": \"{slot}\" }} "
                    + $"to patroni.slots in {other.Name}"
            );
        if (followed.Repository is not { } repository)
            yield break;
        string[] places = [.. (other.Backup?.Repositories ?? []).Where(static r => r.IsRemote).Select(static r => r.Place)];
        if (!places.Contains(repository.Source.Place))
            yield return (
                "standbyOf.repository",
                "backup.repositories",
                $"{other.Name} does not store backups in {repository.Source.Place}"
                    + (
                        places.Length > 0
                            ? $". Use one of its repositories: {string.Join(", ", places)}"
                            : ". Add this repository to its backup.repositories"
                    )
            );
        else if (other.Backup is { } backup && repository.Encrypted != backup.Encrypted)
            yield return (
                "standbyOf.repository.encrypted",
                "backup.encrypted",
                $"the repository of {other.Name} is {(backup.Encrypted ? "encrypted" : "not encrypted")}. Set "
                    + $"standbyOf.repository.encrypted to {(backup.Encrypted ? "true" : "false")}"
            );
    }
}
