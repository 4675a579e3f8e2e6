using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The published ports must respond on every host that has a proxy or a pooler.</summary>
internal sealed class PortRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public override IEnumerable<Finding> Find()
    {
        if (Ports(PortState.Silent) is { Length: > 0 } silent)
            yield return Problem("ports-silent", "ports", $"no response from {silent}")
                .Advise("Run 'status' and 'logs haproxy' for details.");
        if (Ports(PortState.InsideOnly) is { Length: > 0 } inside)
            yield return Warning("ports-unreachable", "ports", $"{inside} responds inside the swarm, but this machine cannot reach it");
    }

    private string Ports(PortState state) =>
        List((State.Ports.Known ?? []).Where(p => p.State == state).Select(static p => $"{p.Node}:{p.Port} ({p.Detail})"));
}
