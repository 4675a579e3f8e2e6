using HAPostgres.Estimates;

namespace HAPostgres.Changes;

internal sealed class InnerNetworkChangesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG7202", "A network between members changes");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        (NetworkTopology before, NetworkTopology now) = (change.Deployed.Networks, change.Wanted.Networks);
        (string Setting, object? Before, object? Now)[] networks =
        [
            ("networks.internal", before.Internal, now.Internal),
            ("networks.backend", before.Backend, now.Backend),
            ("networks.encrypted", before.Encrypted, now.Encrypted),
        ];
        (string Setting, object? Before, object? Now)[] options =
        [
            ("networks.internal.attachable", before.InternalAttachable, now.InternalAttachable),
            ("networks.backend.attachable", before.BackendAttachable, now.BackendAttachable),
            ("networks.mtu", before.Mtu, now.Mtu),
        ];
        return networks
            .Where(static n => !Equals(n.Before, n.Now))
            .Select(static n => new Violation(fix =>
                $"{n.Setting} changes from {Text(n.Before)} to {Text(n.Now)}. During a rolling update, services on the new network "
                + "cannot reach services on the old network, so etcd would lose its quorum. "
                + $"{Restore(fix, n.Before is bool ? n.Setting : $"{n.Setting}.name", n.Before)}"
            ))
            .Concat(
                SubnetChange
                    .Of(change)
                    .Where(static s => s.Network != OverlayNetwork.Application)
                    .Select(static s => Fixed($"{s.Network}.subnet", s.Deployed, s.Now))
            )
            .Concat(options.Where(static o => !Equals(o.Before, o.Now)).Select(static o => Fixed(o.Setting, o.Before, o.Now)));

        static Violation Fixed(string setting, object? deployed, object? wanted) =>
            new(fix =>
                $"{setting} changes from {Text(deployed)} to {Text(wanted)}, but Swarm cannot modify an existing network. "
                + $"{Restore(fix, setting, deployed)}, or run 'remove', which keeps the data, and deploy again"
            );
    }

    private static string Text(object? value) => value is null ? "automatic selection" : value as string ?? ManifestEdit.ToJson(value);
}
