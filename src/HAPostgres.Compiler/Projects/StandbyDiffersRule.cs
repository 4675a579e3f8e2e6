namespace HAPostgres.Projects;

internal sealed class StandbyDiffersRule : ProjectRule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9303", "A standby cluster does not fit the cluster that it follows", RuleSeverity.Error);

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
                $"{setting} is {here}, and {there} in {other.Name}, whose data {standby.Name} copies byte for byte: write {there}"
            );
        if (followed.Hosts.Count > 0 && other.HAProxy.Unpublished)
            yield return (
                "standbyOf.hosts",
                "haproxy.published",
                $"{other.Name} publishes no port of its leader, and {standby.Name} could not reach it: leave haproxy.published out there"
            );
        else if (followed.Hosts.Count > 0 && followed.Port != other.HAProxy.PrimaryPort)
            yield return (
                "standbyOf.port",
                "haproxy.primaryPort",
                $"{other.Name} publishes its leader on port {other.HAProxy.PrimaryPort}, not on {followed.Port}"
            );
        if (followed.Slot is { } slot && !other.Patroni.Slots.Any(s => s.Name == slot && s.Database is null))
            yield return (
                "standbyOf.slot",
                "patroni.slots",
                $"{other.Name} has no physical slot \"{slot}\", and {standby.Name} could not stream: add {{ \"name\": \"{slot}\" }} to its "
                    + "patroni.slots"
            );
        if (followed.Repository is not { } repository)
            yield break;
        string[] places = [.. (other.Backup?.Repositories ?? []).Where(static r => r.IsRemote).Select(static r => r.Place)];
        if (!places.Contains(repository.Source.Place))
            yield return (
                "standbyOf.repository",
                "backup.repositories",
                $"{other.Name} keeps no backups in {repository.Source.Place}"
                    + (places.Length > 0 ? $", but in {string.Join(" and in ", places)}" : ": give it a repository there")
            );
        else if (other.Backup is { } backup && repository.Encrypted != backup.Encrypted)
            yield return (
                "standbyOf.repository.encrypted",
                "backup.encrypted",
                $"the repository of {other.Name} is {(backup.Encrypted ? "encrypted: write true" : "not encrypted: write false")}"
            );
    }
}
