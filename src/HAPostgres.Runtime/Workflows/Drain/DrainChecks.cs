using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Drain;

/// <summary>Checks that the cluster can spare a host. The host itself may be in any state.</summary>
internal sealed class DrainChecks(CommandContext context, string host)
{
    private const string Manual = "To accept the risk, see \"Without a spare host\" in docs/hosts.md.";

    private ClusterTopology Topology => context.Topology;

    /// <summary>The Patroni and etcd members on the host.</summary>
    public HashSet<string> Members { get; } =
    [
        .. context.Topology.Patroni.Members.Where(m => m.Host == host).Select(static m => m.Name),
        .. context.Topology.Etcd.Members.Where(m => m.Host == host).Select(static m => m.Name),
    ];

    public static SwarmNode NodeOf(CommandContext context, string host, IReadOnlyList<SwarmNode> nodes)
    {
        string[] hosts = [.. context.Topology.Hosts.Select(static h => h.Name)];
        if (!hosts.Contains(host))
            throw DeployException.BadUsage($"The manifest has no host '{host}'.", $"Use one of these: {string.Join(", ", hosts)}.");
        SwarmNode[] readyFirst = [.. nodes.OrderByDescending(static n => n.Ready)];
        return NodeLabels.HostsOf(context.Topology, readyFirst).GetValueOrDefault(host)
            ?? readyFirst.FirstOrDefault(n =>
                context.Options.Map.TryGetValue(host, out string? name) && (n.Hostname == name || n.Id == name)
            )
            ?? throw DeployException.PreconditionMissing($"No node is labeled as the host {host}.", $"Add --map {host}=NODE.");
    }

    /// <exception cref="DeployException">The host is needed, or that is unknown.</exception>
    public async Task<(SwarmNode Node, ClusterView View)> RunAsync(CancellationToken cancel)
    {
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        SwarmNode node = NodeOf(context, host, nodes);
        CheckSwarm(node, nodes);
        CheckTopology();

        // A replica can lag for a moment under load.
        (ClusterView? view, string? problem) = (null, null);
        await Wait.UntilAsync(context.Clock, Topology.Patroni.LoopWait.TimeSpan * 4, IsHealthyAsync, cancel);
        return problem is null ? (node, view!) : throw Refusal(problem, "Run 'doctor' to find the cause.");

        async Task<bool> IsHealthyAsync()
        {
            var etcd = await Observation.OfAsync(() => EtcdProbe.LookAsync(context, cancel), cancel);
            Observation<ClusterView> members = await context.Observer.LookAsync(cancel);
            // Patroni lists a killed member until its key expires.
            var stopped =
                from member in MemberServices.Of(Topology, await context.Swarm.ServicesAsync(Topology.Name, cancel))
                where member.Host != host && member.Service.ServiceStatus?.RunningTasks == 0
                select $"{member.Name} has no running task";
            view = members.Known;
            problem = stopped.FirstOrDefault() ?? EtcdHealth.Missing(etcd, Members) ?? ClusterHealth.Missing(Topology, members, Members);
            return problem is null;
        }
    }

    public async Task WarnAsync(SwarmNode node, CancellationToken cancel)
    {
        var tasks = (await context.Swarm.AllTasksAsync(cancel)).Where(t =>
            t.NodeID == node.Id && ServiceScale.MayRun(t, new HashSet<string>())
        );
        string[] others =
        [
            .. from service in await context.Swarm.AllServicesAsync(cancel)
            where tasks.Any(t => t.ServiceID == service.ID)
            where
                service.Spec!.Labels?.Any(l =>
                    l.Value == Topology.Name && l.Key is StackLabels.Namespace or StackLabels.SwarmJob or StackLabels.Cluster
                ) != true
            select service.Spec!.Name!,
        ];
        if (!node.Ready)
            context.Report.Warn(host, "Swarm cannot reach its node, so it is unknown whether its tasks stop");
        if (others.Length > 0)
            context.Report.Warn(host, $"Swarm will also stop or move the tasks of these other services: {string.Join(", ", others)}");
        if (Topology.Backup?.Repositories.Any(r => r.Host == host) == true)
            context.Report.Warn(
                host,
                "its backup repository stops, which ends a running backup. The members queue WAL up to backup.archiveQueue"
            );
        if (Topology.Monitoring?.Prometheus?.Host == host)
            context.Report.Warn(host, "Prometheus stops, so no alerts or heartbeats are sent");
        if (Topology.HAProxy.Hosts.SequenceEqual([host]) || Topology.PgBouncer.Hosts.SequenceEqual([host]))
            context.Report.Warn(host, "it runs the only proxy or pooler, whose clients cannot connect until the host returns");
    }

    private void CheckSwarm(SwarmNode node, IReadOnlyList<SwarmNode> nodes)
    {
        foreach ((string name, SwarmNode other) in NodeLabels.HostsOf(Topology, [.. nodes.OrderByDescending(static n => n.Ready)]))
        {
            if (name != host && other.Availability != "active")
                throw Refusal($"{name} is already out of service", $"Run 'drain {name} --finish' first.");
            if (name != host && other is not { Ready: true, UnreachableAt: null })
                throw Refusal($"{name} is down or unreachable", "Start that host first. 'doctor' shows the details.");
        }
        int managers = nodes.Count(static n => n.Manager),
            remaining = nodes.Count(n => n != node && n is { Manager: true, Ready: true, UnreachableAt: null });
        if (node.Manager && 2 * remaining <= managers)
            throw Refusal(
                $"the swarm would lose its quorum, with {remaining} of {managers} managers",
                $"Use three running managers. {Manual}"
            );
    }

    private void CheckTopology()
    {
        if (Topology.Etcd.Members.Count(m => m.Host != host) < Topology.Etcd.Quorum)
            throw Refusal("etcd would lose its quorum", $"Use three etcd members. {Manual}");
        PatroniMember[] remaining = [.. Topology.Patroni.Members.Where(m => m.Host != host)];
        if (!remaining.Any(static m => m.MayLead))
            throw Refusal("no other member may be the leader", $"Add a replica. {Manual}");
        // One of the remaining members is the leader.
        if (
            remaining.Length < Topology.Patroni.Members.Count
            && remaining
                .Where(static m => m.MayLead)
                .Any(l => remaining.Count(m => m != l && m.MayBeSynchronous) < Topology.Patroni.SynchronousReplicas)
        )
            throw Refusal("too few synchronous replicas would remain", $"Add a replica. {Manual}");
    }

    private DeployException Refusal(string reason, string remedy) =>
        DeployException.Failed($"{host} cannot be taken out of service: {reason}. Do not reboot it.", remedy);
}
