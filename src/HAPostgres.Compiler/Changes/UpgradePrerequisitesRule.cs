namespace HAPostgres.Changes;

internal sealed class UpgradePrerequisitesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG3208", "The cluster cannot be upgraded in place");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        if (change.NewPostgres.Version <= change.OldPostgres.Version)
            yield break;
        (ClusterTopology deployed, ClusterTopology wanted) = (change.Deployed, change.Wanted);
        string first = $"with postgres.version {change.OldPostgres.Version} first";
        if (deployed.StandbyOf is not null || wanted.StandbyOf is not null)
            yield return "a standby cluster cannot be upgraded, because it is a physical copy. Upgrade its primary cluster and recreate "
                + $"it. If it has been promoted, remove standbyOf and deploy {first}";
        if (deployed.Patroni.Members.Count < 3)
            yield return "a major upgrade requires three members: the leader, a replica, and one that keeps the old version. Deploy "
                + $"additional members {first}";
        if (deployed.Backup is null)
            yield return $"a major upgrade requires a verified backup. Add a repository to backup.repositories, and deploy {first}";
        if (!deployed.Patroni.Members.Equals(wanted.Patroni.Members))
            yield return $"the members change in the same deployment as the major version. Deploy that change {first}";
    }
}
