using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Drain;

/// <summary>A host that has passed <see cref="DrainChecks"/>.</summary>
/// <param name="Leads">Whether the host runs the leader.</param>
internal sealed record SpareHost(ClusterTopology Deployed, SwarmNode Node, bool Leads, ClusterView View);

/// <summary>Checks that the cluster can spare a host. The host itself may be in any state.</summary>
internal sealed class DrainChecks(CommandContext context, string host)
{
    private const string Manual = "To accept the risk, see \"Without a spare host\" in docs/hosts.md.";

    public static SwarmNode NodeOf(CommandContext context, ClusterTopology deployed, string host, IReadOnlyList<SwarmNode> nodes)
    {
        string[] hosts = [.. deployed.Hosts.Select(static h => h.Name)];
        if (!hosts.Contains(host))
            throw DeployException.BadUsage($"The cluster has no host '{host}'.", $"Use one of these: {string.Join(", ", hosts)}.");
        SwarmNode[] readyFirst = [.. nodes.OrderByDescending(static n => n.Ready)];
        return NodeLabels.HostsOf(deployed, readyFirst).GetValueOrDefault(host)
            ?? readyFirst.FirstOrDefault(n =>
                context.Options.Map.TryGetValue(host, out string? name) && (n.Hostname == name || n.Id == name)
            )
            ?? throw DeployException.PreconditionMissing($"No node is labeled as the host {host}.", $"Add --map {host}=NODE.");
    }

    /// <exception cref="DeployException">The host is needed, or that is unknown.</exception>
    public async Task<SpareHost> RunAsync(CancellationToken cancel)
    {
        ClusterState state = await new StateReader(context).StackAsync(cancel);
        ClusterTopology deployed = state.Running(context.Topology);
        SwarmNode node = NodeOf(context, deployed, host, state.Nodes);
        CheckSwarm(deployed, node, state);
        CheckTopology(deployed);

        // Patroni lists a killed member until its key expires, so the members' tasks are checked too.
        var services = MemberServices.Of(deployed, state.Services).Where(m => m.Host != host).Select(static m => m.Service.Spec!.Name!);
        Gate gate = Gate.Services(services).And(Gate.EtcdExcept(Runs)).And(Gate.MembersExcept(Runs));
        GateResult result = await new GateWait(context, gate).SettleAsync(cancel);
        return result.Reason is null
            ? new(deployed, node, Runs(result.View.Leader!.Name), result.View)
            : throw Refusal(result.Reason, "Run 'doctor' to find the cause.");

        bool Runs(string member) =>
            deployed.Patroni.Members.Any(m => m.Name == member && m.Host == host)
            || deployed.Etcd.Members.Any(m => m.Name == member && m.Host == host);
    }

    public async Task WarnAsync(ClusterTopology deployed, SwarmNode node, CancellationToken cancel)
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
                    l.Value == deployed.Name && l.Key is StackLabels.Namespace or StackLabels.SwarmJob or StackLabels.Cluster
                ) != true
            select service.Spec!.Name!,
        ];
        if (!node.Ready)
            context.Report.Warn(host, "Swarm cannot reach its node, so it is unknown whether its tasks stop");
        if (others.Length > 0)
            context.Report.Warn(host, $"Swarm will also stop or move the tasks of these other services: {string.Join(", ", others)}");
        if (deployed.Backup?.Repositories.Any(r => r.Host == host) == true)
            context.Report.Warn(
                host,
                "its backup repository stops, which ends a running backup. The members queue WAL up to backup.archiveQueue"
            );
        if (deployed.Monitoring?.Prometheus?.Host == host)
            context.Report.Warn(host, "Prometheus stops, so no alerts or heartbeats are sent");
        if (deployed.HAProxy.Hosts.SequenceEqual([host]) || deployed.PgBouncer.Hosts.SequenceEqual([host]))
            context.Report.Warn(host, "it runs the only proxy or pooler, whose clients cannot connect until the host returns");
    }

    private void CheckSwarm(ClusterTopology deployed, SwarmNode node, ClusterState state)
    {
        IReadOnlyList<SwarmNode> nodes = state.Nodes;
        foreach ((string name, SwarmNode other) in NodeLabels.HostsOf(deployed, [.. nodes.OrderByDescending(static n => n.Ready)]))
        {
            if (name != host && Gate.Nodes([other.Id]).Obstacle(deployed, state) is { } finding)
                throw Refusal(
                    finding.Quote,
                    other.Availability == "active"
                        ? "Start that host first. 'doctor' shows the details."
                        : $"Run 'drain {name} --finish' first."
                );
        }
        int managers = nodes.Count(static n => n.Manager),
            remaining = nodes.Count(n => n != node && n is { Manager: true, Ready: true, UnreachableAt: null });
        if (node.Manager && 2 * remaining <= managers)
            throw Refusal(
                $"the swarm would lose its quorum, with {remaining} of {managers} managers",
                $"Use three running managers. {Manual}"
            );
    }

    private void CheckTopology(ClusterTopology deployed)
    {
        if (deployed.Etcd.Members.Count(m => m.Host != host) < deployed.Etcd.Quorum)
            throw Refusal("etcd would lose its quorum", $"Use three etcd members. {Manual}");
        PatroniMember[] remaining = [.. deployed.Patroni.Members.Where(m => m.Host != host)];
        if (!remaining.Any(static m => m.MayLead))
            throw Refusal("no other member may be the leader", $"Add a replica. {Manual}");
        // One of the remaining members is the leader.
        if (
            remaining.Length < deployed.Patroni.Members.Count
            && remaining
                .Where(static m => m.MayLead)
                .Any(l => remaining.Count(m => m != l && m.MayBeSynchronous) < deployed.Patroni.SynchronousReplicas)
        )
            throw Refusal("too few synchronous replicas would remain", $"Add a replica. {Manual}");
    }

    private DeployException Refusal(string reason, string remedy) =>
        DeployException.Failed($"{host} cannot be taken out of service: {reason}. Do not reboot it.", remedy);
}
