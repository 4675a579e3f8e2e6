using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>
/// Patroni's view of the cluster, from the first source that answers: the published status port of any host, and where this machine reaches
/// none of them, the members themselves, asked from inside the cluster's network.
/// </summary>
internal sealed class ClusterObserver : IDisposable
{
    /// <summary>A proxy answers in milliseconds, or while a member restarts in a few seconds.</summary>
    private static readonly ScaledLimit s_limit = ScaledLimit.Response(TimeSpan.FromSeconds(8));

    /// <summary>How long after a failure of all ports the members are asked first: a firewall does not come and go.</summary>
    private static readonly ScaledLimit s_unreachable = ScaledLimit.Response(TimeSpan.FromSeconds(30));

    private readonly CommandContext _context;
    private readonly StatusPort _port;
    private long? _failed;
    private bool _warned;

    /// <exception cref="DeployException">.env or the certificate of the cluster's authority is missing.</exception>
    public ClusterObserver(CommandContext context)
    {
        _context = context;
        EnvFile env = context.ReadEnv();
        string variable = context.Topology.Secrets.FirstOrDefault(static s => s.Target == "haproxy_stats_password")?.Variable
            ?? "HAPROXY_STATS_PASSWORD";
        IReadOnlyList<string> passwords = env.Accepted(variable);
        if (passwords.Count == 0)
            throw DeployException.PreconditionMissing(
                $"{env.Path} does not contain {variable}, which is required to read the cluster state.",
                "For a new cluster, run 'setup'. If the cluster was set up from another machine, run 'secrets fetch'."
            );
        if (!File.Exists(context.Secrets.CaPath))
        {
            throw DeployException.PreconditionMissing(
                $"{context.Secrets.CaPath} is missing. The CA certificate is required to verify the cluster's servers.",
                "For a new cluster, run 'setup'. If the cluster was set up from another machine, run 'secrets fetch'."
            );
        }
        HAProxyTopology proxy = context.Topology.HAProxy;
        _port = new StatusPort(context.Swarm.Transport, context.Secrets.CaPath, proxy.StatsUser, passwords, context.Scale.Of(s_limit));
    }

    /// <summary>Whether the last look at the status ports brought nothing, so that the view comes from inside.</summary>
    public bool PortsFailed => _failed is not null;

    /// <summary>Reads the view once, for a command that needs it.</summary>
    /// <exception cref="DeployException">No source shows the cluster.</exception>
    public static async Task<ClusterView> SeeAsync(CommandContext context, CancellationToken cancel) =>
        Need(await context.Observer.LookAsync(cancel));

    /// <exception cref="DeployException">The read has failed.</exception>
    public static ClusterView Need(Observation<ClusterView> view) =>
        view.Need("The cluster state", "Run 'status' to check the services. If the cluster is not deployed yet, run 'deploy'.");

    /// <summary>The view that a status port shows; where none does, the members' own, asked from inside the cluster's network.</summary>
    public async Task<Observation<ClusterView>> LookAsync(CancellationToken cancel)
    {
        bool asked = _failed is not { } failed || _context.Clock.GetElapsedTime(failed) > _context.Scale.Of(s_unreachable);
        Observation<ClusterView> ports = asked
            ? await LookAtPortsAsync(cancel)
            : Observation.NotSeen<ClusterView>("skipped after a recent failure");
        if (ports.IsSeen(out _, out string? unreachable))
            return ports;
        Observation<ClusterView> inside = await MemberProbe.LookAsync(_context, cancel);
        if (inside.IsSeen(out _, out string? unseen))
        {
            if (asked)
                Warn(unreachable);
            return inside;
        }
        if (!asked)
            ports = await LookAtPortsAsync(cancel);
        return ports.IsSeen(out _, out unreachable)
            ? ports
            : Observation.NotSeen<ClusterView>($"{unreachable}; from inside the cluster: {unseen}");
    }

    /// <summary>The view of the first host whose status port shows one.</summary>
    public async Task<Observation<ClusterView>> LookAtPortsAsync(CancellationToken cancel)
    {
        IReadOnlyList<SwarmNode> hosts = await HostsAsync(cancel);
        if (hosts.Count == 0)
            return Observation.NotSeen<ClusterView>($"no ready node has the label {Label}");
        // All at once: a host that does not answer holds up none of the others.
        using CancellationTokenSource enough = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Dictionary<Task<Observation<ClusterView>>, SwarmNode> looks = hosts.ToDictionary(h => LookAtAsync(h.Address, enough.Token));
        List<string> reasons = [];
        await foreach (Task<Observation<ClusterView>> look in Task.WhenEach(looks.Keys))
        {
            if ((await look).IsSeen(out _, out string? reason))
            {
                await enough.CancelAsync();
                await ((Task)Task.WhenAll(looks.Keys)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _failed = null;
                return await look;
            }
            reasons.Add($"{looks[look].Hostname} ({looks[look].Address}:{Port}): {reason}");
        }
        _failed = _context.Clock.GetTimestamp();
        return Observation.NotSeen<ClusterView>(string.Join("; ", reasons.Order(StringComparer.Ordinal)));
    }

    /// <summary>The view that the status port of one host shows.</summary>
    public Task<Observation<ClusterView>> LookAtAsync(string address, CancellationToken cancel) =>
        Observation.TryAsync(
            async () =>
            {
                (string host, int port) = await _context.Ports.ToAsync(address, Port, cancel);
                return await _port.LookAsync(host, port, cancel);
            },
            cancel
        );

    /// <summary>What this machine would have to reach: "node1 (198.51.100.11:7000), ...".</summary>
    public async Task<string> PortsAsync(CancellationToken cancel) =>
        (await Observation.OfAsync(() => HostsAsync(cancel), cancel)).IsSeen(out IReadOnlyList<SwarmNode>? hosts, out string? reason)
            ? string.Join(", ", hosts.Select(h => $"{h.Hostname} ({h.Address}:{Port})"))
            : $"port {Port} (the hosts could not be listed: {reason})";

    public void Dispose() => _port.Dispose();

    private int Port => _context.Topology.HAProxy.StatsPort;

    private string Label => $"{_context.Topology.LabelPrefix}haproxy";

    private async Task<IReadOnlyList<SwarmNode>> HostsAsync(CancellationToken cancel) =>
        [.. (await _context.Swarm.NodesAsync(cancel)).Where(n => n.Ready && n.Label(Label) == "true")];

    private void Warn(string unreachable)
    {
        if (_warned)
            return;
        _warned = true;
        _context.Report.Warn(
            "patroni",
            "could not read any status port from this machine, so Patroni is queried from inside the cluster, which is slower: "
                + $"{unreachable}"
        );
    }
}
