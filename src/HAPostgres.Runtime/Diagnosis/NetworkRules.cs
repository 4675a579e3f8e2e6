using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The hosts must reach each other, and other machines must not reach the swarm's ports.</summary>
internal sealed class NetworkRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public const string Blocked = "overlay-blocked";
    public const string MtuTooSmall = "overlay-mtu";

    /// <summary>The bytes that VXLAN adds to each packet.</summary>
    private const int Encapsulation = 50;

    public override IEnumerable<Finding> Find()
    {
        foreach (Finding fault in Overlay(Deployed, State.DataPathPort, OverlayProbe.Faults(State.Overlay)))
            yield return Repair(fault);

        foreach (HostFacts host in State.KnownHosts.Where(static h => h.SilentPeers.Count > 0))
            yield return Warning("etcd-port-blocked", host.Node, $"cannot reach {Deployed.Etcd.HostPort}/tcp on {List(host.SilentPeers)}")
                .Advise("Allow this port between the hosts (docs/networking.md), or remove etcd.hostPort from the manifest.")
                .Advise("Without it, etcd members may take up to a minute to reconnect after a network partition.");
        string data = Udp(State.DataPathPort);
        string exposed = "is reachable from this machine, which is outside the swarm";
        if (!Manifest.Networks.Encrypted)
            exposed += $". If {data} is also reachable, this machine can inject packets into the cluster's networks";
        foreach (var open in (State.Upkeep.Known?.OpenPorts ?? []).OrderBy(static p => p.Port).GroupBy(static p => p.Port))
            yield return Warning("port-exposed", List(open.Select(static p => p.Node)), $"{open.Key}/tcp {exposed}")
                .Advise($"On each host, allow this port, 2377/tcp, 7946 and {data} only from swarm hosts (docs/networking.md).");
    }

    public static IEnumerable<Finding> Overlay(
        ClusterTopology topology,
        Observation<int> dataPathPort,
        IEnumerable<OverlayProbe.Fault> faults
    ) =>
        faults.GroupBy(
            static f => f.Echo,
            static f => $"between {f.First} and {f.Second}",
            (echo, hosts) => Overlay(topology, Udp(dataPathPort), List(hosts), echo)
        );

    /// <summary>The repair for a network whose subnet or MTU must change.</summary>
    public static string Recreation(ClusterTopology topology) =>
        $"To recreate the networks, run 'remove', 'docker network rm {topology.Networks.Application}' and 'up'. This keeps the data, "
        + "but requires downtime (docs/networking.md).";

    private static string Udp(Observation<int> dataPathPort) =>
        dataPathPort.IsSeen(out int port, out _) ? $"{port}/udp" : "the swarm's data path port";

    private static Finding Overlay(ClusterTopology topology, string data, string hosts, OverlayProbe.Echo echo)
    {
        const string Where = "overlay network";
        (int actual, int needed) = (echo.Largest + Encapsulation, echo.Mtu + Encapsulation);
        string traffic = topology.Networks.Encrypted ? $"{data} or ESP (IP protocol 50)" : data;
        if (echo.Largest > 0)
            return Outage(MtuTooSmall, Where, $"large packets are lost {hosts}: the MTU is {actual}, but the network needs {needed}")
                .First($"Raise the MTU of that path, or recreate the networks without networks.mtu. {Recreation(topology)}");
        if (echo.Known is null)
            return Outage(Blocked, Where, $"no packets pass {hosts}, and the DNS lookups timed out")
                .First($"Check that port 7946 (TCP and UDP) is open between the hosts, and that {traffic} is not blocked.")
                .Advise("If both pass, see docs/troubleshooting.md.");
        return echo.Known.Value
            ? Outage(Blocked, Where, $"no packets pass {hosts}, so {traffic} is probably blocked")
                .First("Allow this traffic in both directions, in the firewalls of the hosts and of their provider (docs/networking.md).")
            : Outage("overlay-discovery", Where, $"Swarm does not exchange the containers' addresses {hosts} on port 7946")
                .First($"Allow 7946/tcp, 7946/udp and {data} between the hosts. If they are open, see docs/troubleshooting.md.");
    }
}
