using System.Globalization;
using HAPostgres.Estimates;

namespace HAPostgres.Changes;

internal sealed class InnerNetworkChangesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG7202", "A network between members changes");

    public override IEnumerable<string> Check(TopologyChange change)
    {
        (NetworkTopology before, NetworkTopology now) = (change.Deployed.Networks, change.Wanted.Networks);
        (string Setting, string Before, string Now)[] networks =
        [
            ("networks.internal", before.Internal, now.Internal),
            ("networks.backend", before.Backend, now.Backend),
            ("networks.encrypted", Text(before.Encrypted), Text(now.Encrypted)),
        ];
        (string Setting, string Before, string Now)[] options =
        [
            ("networks.internal.attachable", Text(before.InternalAttachable), Text(now.InternalAttachable)),
            ("networks.backend.attachable", Text(before.BackendAttachable), Text(now.BackendAttachable)),
            ("networks.mtu", Text(before.Mtu), Text(now.Mtu)),
        ];
        return networks
            .Where(static n => n.Before != n.Now)
            .Select(static n =>
                $"{n.Setting} changes from {n.Before} to {n.Now}. During a rolling update, services on the new network cannot "
                + $"reach services on the old network, so etcd would lose its quorum. Restore {n.Before}"
            )
            .Concat(
                SubnetChange
                    .Of(change)
                    .Where(static s => s.Network != OverlayNetwork.Application)
                    .Select(static s => Fixed($"{s.Network}.subnet", s.Before, s.Now))
            )
            .Concat(options.Where(static o => o.Before != o.Now).Select(static o => Fixed(o.Setting, o.Before, o.Now)));
    }

    private static string Fixed(string setting, string before, string now) =>
        $"{setting} changes from {before} to {now}, but Swarm cannot modify an existing network. Restore {before}, or run "
        + "'remove', which keeps the data, and deploy again";

    private static string Text(bool value) => value ? "true" : "false";

    private static string Text(int? mtu) => mtu?.ToString(CultureInfo.InvariantCulture) ?? "automatic selection";
}
