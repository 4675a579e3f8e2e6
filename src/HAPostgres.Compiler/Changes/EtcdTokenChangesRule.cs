namespace HAPostgres.Changes;

internal sealed class EtcdTokenChangesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG6202", "The etcd cluster token changes");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        if (change.Deployed.Etcd.Token != change.Wanted.Etcd.Token)
            yield return new(fix =>
                $"etcd.token changes from {change.Deployed.Etcd.Token} to {change.Wanted.Etcd.Token}. Existing members ignore the "
                + "token, but a member that starts without data would compute a different cluster ID and be rejected by its peers. "
                + $"{Restore(fix, "etcd.token", change.Deployed.Etcd.Token)}. The token cannot change while the cluster has data"
            );
    }
}
