using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The hosts must reach each other, and other machines must not reach the swarm's ports.</summary>
internal sealed class NetworkRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    /// <summary>The bytes that VXLAN adds to each packet.</summary>
    private const int Encapsulation = 50;

    public override IEnumerable<Finding> Find()
    {
        // Each test is a round trip, so one that succeeds clears both hosts. A host that ran no test may simply be down.
        var pairs =
            from source in State.Overlay
            from path in source.Value.Known ?? []
            where State.Overlay.GetValueOrDefault(path.Host)?.Known is not null
            group path.Echo by string.Join(" and ", new[] { source.Key, path.Host }.Order(StringComparer.Ordinal)) into pair
            orderby pair.Key
            select (Hosts: pair.Key, Best: pair.MaxBy(static e => (e.Largest, e.Known))!);
        foreach (var fault in pairs.Where(static p => p.Best.Largest < p.Best.Mtu).GroupBy(static p => p.Best, static p => p.Hosts))
            yield return Repair(Overlay($"between {string.Join(", between ", fault)}", fault.Key));

        foreach (HostFacts host in State.KnownHosts.Where(static h => h.SilentPeers.Count > 0))
            yield return Warning("etcd-port-blocked", host.Node, $"cannot reach {Deployed.Etcd.HostPort}/tcp on {List(host.SilentPeers)}")
                .Advise("Allow this port between the hosts (docs/networking.md), or remove etcd.hostPort from the manifest.")
                .Advise("Without it, etcd members may take up to a minute to reconnect after a network partition.");
        string exposed = "is reachable from this machine, which is outside the swarm";
        if (!Manifest.Networks.Encrypted)
            exposed += ". If 4789/udp is also reachable, this machine can inject packets into the cluster's networks";
        foreach (var open in (State.Upkeep.Known?.OpenPorts ?? []).OrderBy(static p => p.Port).GroupBy(static p => p.Port))
            yield return Warning("port-exposed", List(open.Select(static p => p.Node)), $"{open.Key}/tcp {exposed}")
                .Advise("On each host, allow this port and all Swarm ports (2377, 7946, 4789) only from swarm hosts (docs/networking.md).");
    }

    private Finding Overlay(string hosts, OverlayProbe.Echo echo)
    {
        const string Where = "overlay network";
        (int actual, int needed) = (echo.Largest + Encapsulation, echo.Mtu + Encapsulation);
        string traffic = Deployed.Networks.Encrypted ? "4789/udp or ESP (IP protocol 50)" : "4789/udp";
        if (echo.Largest > 0)
            return Outage("overlay-mtu", Where, $"large packets are lost {hosts}: the MTU is {actual}, but the network needs {needed}")
                .First($"Raise the MTU of that path, or recreate the networks with networks.mtu set to {actual} (docs/networking.md).");
        return echo.Known
            ? Outage("overlay-blocked", Where, $"no packets pass {hosts}, so {traffic} is probably blocked")
                .First("Allow this traffic in both directions, in the firewalls of the hosts and of their provider (docs/networking.md).")
            : Outage("overlay-discovery", Where, $"Swarm does not exchange the containers' addresses {hosts} on port 7946")
                .First("Allow 7946/tcp, 7946/udp and 4789/udp between the hosts. If they are open, see docs/troubleshooting.md.");
    }
}
