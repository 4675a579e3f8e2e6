using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Proxies;

/// <summary>
/// Every port that clients use, on every host that publishes it. One that this machine does not reach is asked from a host of the swarm,
/// too.
/// </summary>
internal sealed class PublishedPorts(CommandContext context)
{
    private const int Attempts = 3;

    /// <returns>One result per host and port.</returns>
    public async Task<IReadOnlyList<PortResult>> CheckAsync(CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        IReadOnlyList<SwarmNode> nodes = [.. (await context.Swarm.NodesAsync(cancel)).Where(static n => n.Ready)];
        List<Task<PortResult>> checks = [];
        foreach (SwarmNode node in nodes)
        {
            if (node.Label($"{topology.LabelPrefix}pgbouncer") == "true")
                checks.Add(CheckAsync(node, topology.PgBouncer.Port, "pool", cancel));
            if (node.Label($"{topology.LabelPrefix}haproxy") != "true")
                continue;
            checks.Add(CheckAsync(node, topology.HAProxy.PrimaryPort, "primary", cancel));
            checks.Add(CheckAsync(node, topology.HAProxy.ReplicasPort, "replicas", cancel));
            checks.Add(CheckAsync(node, topology.HAProxy.StatsPort, "status", cancel));
        }
        PortResult[] results = await Task.WhenAll(checks);
        return results.Any(static r => r.State == PortState.Silent)
            ? Merge(results, await Observation.OfAsync(() => CheckInsideAsync(results, cancel), cancel))
            : results;
    }

    /// <param name="inside">Addresses and ports that answer within the swarm, or why nobody there could be asked.</param>
    internal static IReadOnlyList<PortResult> Merge(IReadOnlyList<PortResult> results, Observation<IReadOnlySet<(string, int)>> inside) =>
        [
            .. results.Select(r =>
                r.State != PortState.Silent ? r
                : !inside.IsSeen(out IReadOnlySet<(string, int)>? answering, out string? reason)
                    ? r with
                    {
                        Detail = $"{r.Detail}; could not check the port from inside the swarm: {reason}",
                    }
                : answering.Contains((r.Address, r.Port)) ? r with { State = PortState.InsideOnly }
                : r
            ),
        ];

    private async Task<IReadOnlySet<(string, int)>> CheckInsideAsync(IReadOnlyList<PortResult> results, CancellationToken cancel)
    {
        var silent = results.Where(static r => r.State == PortState.Silent).ToLookup(static r => r.Purpose == "status", Endpoint);
        var result = await new InternalJob(context) { Networks = ["host"], Secrets = [] }.RunAsync(
            new Request([.. silent[false]], [.. silent[true]]),
            cancel
        );
        return results.IntersectBy(result.Value, Endpoint).Select(static r => (r.Address, r.Port)).ToHashSet();

        static string Endpoint(PortResult port) => $"{port.Address}:{port.Port}";
    }

    // A busy host may need a second try; a port that is closed stays closed.
    private async Task<PortResult> CheckAsync(SwarmNode node, int port, string purpose, CancellationToken cancel)
    {
        for (int attempt = 1; ; attempt++)
        {
            string? reason = await FailureAsync(node.Address, port, purpose, cancel);
            if (reason is null || attempt == Attempts)
                return new PortResult(
                    node.Hostname,
                    node.Address,
                    port,
                    purpose,
                    reason is null ? PortState.Answers : PortState.Silent,
                    reason ?? ""
                );
            await Task.Delay(TimeSpan.FromSeconds(1), context.Clock, cancel);
        }
    }

    /// <returns>Why the port does not respond, or null if it does.</returns>
    private async Task<string?> FailureAsync(string address, int port, string purpose, CancellationToken cancel)
    {
        if (purpose == "status")
            return (await context.Observer.LookAtAsync(address, cancel)).IsSeen(out _, out string? reason) ? null : reason;
        (address, port) = await context.Ports.ToAsync(address, port, cancel);
        return await PostgresPort.SilenceAsync(context, address, port, cancel);
    }

    [AgentJob("ports", "network.answering_ports", Reads = true)]
    internal sealed record Request(string[] Postgres, string[] Https) : IAgentRequest<string[]>;
}

internal enum PortState
{
    Answers,

    /// <summary>It answers a host of the swarm, and not this machine.</summary>
    InsideOnly,

    /// <summary>Nobody gets an answer, or nobody else could be asked.</summary>
    Silent,
}

/// <param name="Detail">Why this machine gets no answer; empty where it gets one.</param>
internal sealed record PortResult(string Node, string Address, int Port, string Purpose, PortState State, string Detail);
