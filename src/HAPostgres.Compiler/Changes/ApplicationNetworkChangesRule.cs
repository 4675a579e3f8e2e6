using HAPostgres.Estimates;

namespace HAPostgres.Changes;

internal sealed class ApplicationNetworkChangesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Warning("HAPG7203", "The application network changes");

    public override IEnumerable<string> Check(TopologyChange change)
    {
        string name = change.Wanted.Networks.Application;
        if (change.Deployed.Networks.Application != name)
            yield return $"networks.application changes from {change.Deployed.Networks.Application} to "
                + $"{name}: applications that are attached to the old network no longer reach pool and "
                + "proxy by name. Attach them to the new one first; the old one stays until you remove it";
        else if (SubnetChange.Of(change).FirstOrDefault(static s => s.Network == OverlayNetwork.Application) is { } subnet)
            yield return $"networks.application.subnet changes from {subnet.Before} to {subnet.Now}, and Swarm changes no network that is "
                + "there. Give the network another name, too, so that 'setup' makes a new one";
    }
}
