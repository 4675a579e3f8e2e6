using System.Text.Json.Nodes;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>
/// Reads all parts at once, and resumes poolers that were left paused. A part that cannot be read is a finding of its own.
/// </summary>
/// <param name="forPage">Whether the status page asks. It changes nothing, and needs every part even during an outage.</param>
/// <param name="inSwarm">Whether this runs in a container of the swarm, which reaches the swarm's own ports as a host does.</param>
internal sealed class Examination(CommandContext context, bool forPage = false, bool inSwarm = false)
{
    private const StateParts Parts =
        StateParts.Members
        | StateParts.Dynamic
        | StateParts.Etcd
        | StateParts.Learners
        | StateParts.Poolers
        | StateParts.Database
        | StateParts.Backups
        | StateParts.History
        | StateParts.Certificates
        | StateParts.Objects;

    private static readonly TimeSpan s_outageLimit = TimeSpan.FromSeconds(15);

    private ClusterTopology Topology => context.Topology;

    public async Task<(ClusterState State, DoctorFacts Facts)> TakeAsync(CancellationToken cancel)
    {
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel),
            hosts = NodeLabels.ActiveHosts(Topology, nodes.Where(static n => n.UnreachableAt is null));
        var reading = Task.WhenAll(hosts.Select(n => Observation.OfAsync(() => HostAsync(n, nodes, cancel), cancel)));
        var unfinished = await UnfinishedOperation.LookAsync(context, cancel);
        Fault? secrets = LostSecrets.Find(context, (await SwarmSecrets.ReadAsync(context.Swarm, cancel)).Names);
        Evidence evidence = await new EvidenceReader(context) { ChecksApplicationRoles = true }.ReadAsync(
            members: secrets is null,
            unfinished.IsSeen(out var all, out _) ? all : [],
            cancel
        );
        IReadOnlyList<Fault> faults = [.. secrets is null ? [] : new[] { secrets }, .. Fault.All(context, evidence)],
            startup = [.. StartupFaults.Find(evidence)];
        // If the cause of an outage is known, the operator should not wait for further reads to time out.
        bool explained = !forPage && faults.Concat(startup).Any(static f => f.HasConsequences);
        bool skips = explained && (evidence.View?.ServingLeader is null || faults.Any(static f => f.Steps.Count > 0));
        ClusterState state =
            skips || evidence.State.Services.All(StoppedService.Is)
                ? evidence.State
                : await WithClusterAsync(evidence.State, explained ? s_outageLimit : Timeout.InfiniteTimeSpan, cancel);
        Observation<HostFacts>[] facts = await reading;
        return (
            state,
            new DoctorFacts
            {
                At = DateTimeOffset.UtcNow,
                Faults = faults,
                IsPartial = skips,
                StartupFaults = startup,
                Drift = state.Dynamic.IsSeen(out JsonObject? dynamic, out _) ? SettingFaults.Drift(evidence, dynamic) : [],
                FailedLogins =
                [
                    .. evidence.Access.Failed("logins"),
                    .. evidence
                        .Servers.Where(s => s.Error is not null && evidence.Serves(s.Name))
                        .Select(static s => $"logins on {s.Name}: {s.Error}"),
                    // The poolers of a standby cluster have no server.
                    .. !explained && evidence.View is { IsStandby: false } && state.Database.IsSeen(out _, out _)
                        ? await PoolerLogins.FailuresAsync(context, cancel)
                        : [],
                ],
                Heartbeat = await context.Swarm.HeartbeatAsync(cancel),
                TaskHistory = await context.Swarm.TaskHistoryAsync(cancel),
                SecretNames = [.. (await SwarmSecrets.ReadAsync(context.Swarm, cancel)).Names],
                Hosts = [.. hosts.Zip(facts, static (host, look) => (host.Hostname, look))],
                OutdatedMounts = await OutdatedMount.FindAsync(context.Swarm, Topology.Name, Topology.Secrets, cancel),
                ExposedSecrets = SecretsUpkeep.Exposed(context.Secrets.FullPath),
                Updates = await SecurityUpdates.KnownAsync(context, cancel),
                Unfinished = unfinished,
                OpenPorts = inSwarm ? [] : await SwarmPorts.LookAsync(context.Swarm.Transport, nodes, Topology.Etcd.HostPort, cancel),
                // Last: its own one-shot services have shown by then what time the swarm has.
                Leftovers = await context.Jobs.LeftoversAsync(deadOwner: null, cancel),
            }
        );
    }

    private async Task<ClusterState> WithClusterAsync(ClusterState swarm, TimeSpan limit, CancellationToken cancel)
    {
        // Without what it logs in with it would find nothing but gaps.
        _ = context.Observer;
        ClusterState state = await new StateReader(context) { Limit = limit }.WithClusterAsync(swarm, Parts, TimeSpan.Zero, cancel);
        // Without a leader they are paused so that clients wait for the next one.
        return
            !forPage
            && state.Members.IsSeen(out ClusterView? members, out _)
            && members.Leader is not null
            && state.Poolers.IsSeen(out IReadOnlyList<PoolerState>? poolers, out _)
            && poolers.Any(static p => p.State == "paused")
            ? state with
            {
                Poolers = await Observation.OfAsync(() => ResumeAsync(poolers, cancel), cancel),
            }
            : state;
    }

    private async Task<IReadOnlyList<PoolerState>> ResumeAsync(IReadOnlyList<PoolerState> poolers, CancellationToken cancel)
    {
        // A command that holds the lock may have paused them itself.
        await using ClusterLock? held = await ClusterLock.TryTakeAsync(context, "doctor", cancel);
        return held is not null && await Poolers.ResumeAsync(context, held.Held) > 0
            ? [.. poolers.Select(static p => p.State == "paused" ? p with { State = "resumed" } : p)]
            : poolers;
    }

    private async Task<HostFacts> HostAsync(SwarmNode node, IReadOnlyList<SwarmNode> nodes, CancellationToken cancel)
    {
        DateTimeOffset began = DateTimeOffset.UtcNow;
        SwarmNode[] peers = [.. PeersOf(node, nodes)];
        var members = Topology.Patroni.Members.Where(m => node.Label($"{Topology.LabelPrefix}patroni") == m.Host);
        Request request = new(
            [.. members.Select(static m => m.DataDirectory)],
            [.. peers.Select(static n => n.Address)],
            Topology.Etcd.HostPort ?? 0
        );
        Response found = (await new AgentClient(context).RunAsync(request, HostJob.On(node) with { Networks = ["host"] }, cancel)).Value;
        return new(node.Hostname, found.Disks, found.Kernel, HostFindings.Skew(found.Clock, began, DateTimeOffset.UtcNow))
        {
            SilentPeers = [.. peers.IntersectBy(found.SilentPeers, static n => n.Address).Select(n => (n.Hostname, $"{request.Port}"))],
        };
    }

    /// <summary>Where etcd's member on a host looks for those on other hosts.</summary>
    private IEnumerable<SwarmNode> PeersOf(SwarmNode node, IReadOnlyList<SwarmNode> nodes) =>
        Topology.Etcd.HostPort is not null && node.Label(EtcdLabel) is not null
            ? nodes.Where(n => n.Ready && n.Id != node.Id && Topology.Etcd.Members.Any(m => m.Host == n.Label(EtcdLabel)))
            : [];

    private string EtcdLabel => $"{Topology.LabelPrefix}etcd";

    [AgentJob("facts", "host.inspection.facts", Reads = true)]
    internal sealed record Request(string[] Directories, string[] Peers, int Port) : IAgentRequest<Response>;

    internal sealed record Response(DiskUse[] Disks, Dictionary<string, string> Kernel, string[] SilentPeers, double Clock);
}
