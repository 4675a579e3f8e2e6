namespace HAPostgres.Changes;

internal sealed class StateMovesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG2201", "Patroni's namespace or scope changes");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        (string before, string now) = (KeyOf(change.Deployed.Patroni), KeyOf(change.Wanted.Patroni));
        if (before != now)
            yield return new(fix =>
                $"patroni.namespace and patroni.scope result in the etcd path {now}, but the cluster state is stored "
                + $"under {before}. "
                + "Restarted members would not find the leader. Restore the namespace \""
                + $"{fix.Set("patroni.namespace", change.Deployed.Patroni.Namespace)}\" and the scope \""
                + $"{fix.And.Set("patroni.scope", change.Deployed.Patroni.Scope)}\". They cannot change while the cluster has "
                + "data"
            );
    }

    private static string KeyOf(PatroniTopology patroni) => $"{patroni.Namespace}/{patroni.Scope}";
}
