using HAPostgres.Estimates;

namespace HAPostgres.Changes;

internal sealed class ApplicationNetworkChangesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Warning("HAPG7203", "The application network changes");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        string name = change.Wanted.Networks.Application;
        if (change.Deployed.Networks.Application != name)
            yield return $"networks.application changes from {change.Deployed.Networks.Application} to {name}. Applications on the "
                + "old network will no longer reach PgBouncer and HAProxy by name. Attach them to the new network first. "
                + "The old network remains until you remove it";
        else if (SubnetChange.Of(change).FirstOrDefault(static s => s.Network == OverlayNetwork.Application) is { } subnet)
            yield return $"networks.application.subnet changes from {subnet.Before} to {subnet.Now}, but Swarm cannot modify an "
                + "existing network. Also rename the network, so that 'setup' creates a new network";
    }
}
