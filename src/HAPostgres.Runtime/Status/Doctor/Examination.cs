using System.Globalization;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>
/// Reads all parts at once, and resumes poolers that were left paused. A part that cannot be read is a finding of its own.
/// </summary>
/// <param name="resumes">Whether it may resume them; otherwise it changes nothing.</param>
/// <param name="inSwarm">Whether this runs in a container of the swarm, which reaches the swarm's own ports as a host does.</param>
internal sealed class Examination(CommandContext context, bool resumes = true, bool inSwarm = false)
{
    private const StateParts Parts =
        StateParts.Members
        | StateParts.Etcd
        | StateParts.Learners
        | StateParts.Poolers
        | StateParts.Database
        | StateParts.Backups
        | StateParts.History
        | StateParts.Certificates
        | StateParts.Objects;

    private ClusterTopology Topology => context.Topology;

    public async Task<(ClusterState State, DoctorFacts Facts)> TakeAsync(CancellationToken cancel)
    {
        ClusterState swarm = await new StateReader(context).SwarmAsync(cancel);
        Task<ClusterState> state = !swarm.Services.All(StoppedService.Is) ? WithClusterAsync(swarm, cancel) : Task.FromResult(swarm);
        IReadOnlyList<SwarmNode> hosts = NodeLabels.ActiveHosts(Topology, swarm.Nodes);
        Observation<HostFacts>[] facts = await Task.WhenAll(
            hosts.Select(n => Observation.OfAsync(() => HostAsync(n, swarm.Nodes, cancel), cancel))
        );
        return (
            await state,
            new DoctorFacts
            {
                At = DateTimeOffset.UtcNow,
                Heartbeat = await context.Swarm.HeartbeatAsync(cancel),
                TaskHistory = await context.Swarm.TaskHistoryAsync(cancel),
                SecretNames = [.. (await SwarmSecrets.ReadAsync(context.Swarm, cancel)).Names],
                Hosts = [.. hosts.Zip(facts, static (host, look) => (host.Hostname, look))],
                ExposedSecrets = SecretsUpkeep.Exposed(context.Secrets.FullPath),
                Updates = await SecurityUpdates.KnownAsync(context, cancel),
                Unfinished = await UnfinishedOperation.LookAsync(context, cancel),
                OpenPorts = inSwarm ? [] : await SwarmPorts.LookAsync(swarm.Nodes, Topology.Etcd.HostPort, cancel),
                // Last: its own one-shot services have shown by then what time the swarm has.
                Leftovers = await context.Jobs.LeftoversAsync(deadOwner: null, cancel),
            }
        );
    }

    private async Task<ClusterState> WithClusterAsync(ClusterState swarm, CancellationToken cancel)
    {
        // Without what it logs in with it would find nothing but gaps.
        _ = context.Observer;
        ClusterState state = await new StateReader(context).WithClusterAsync(swarm, Parts, TimeSpan.Zero, cancel);
        // Without a leader they are paused so that clients wait for the next one.
        return
            resumes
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
        SwarmJob job = HostJob.Create("facts", Topology.Patroni.Image, node, SwarmJobScripts.Read("host-facts.sh")) with
        {
            Networks = ["host"],
            Environment = new Dictionary<string, string>
            {
                ["HAPG_DIRECTORIES"] = string.Join(
                    ' ',
                    Topology
                        .Patroni.Members.Where(m => node.Label($"{Topology.LabelPrefix}patroni") == m.Host)
                        .Select(static m => m.DataDirectory)
                ),
                ["HAPG_PEERS"] = string.Join(' ', PeersOf(node, nodes)),
            },
        };
        SwarmJobResult result = await context.Jobs.RunAsync(job, cancel);
        return result.Succeeded
            ? HostFindings.Read(node.Hostname, result, began, DateTimeOffset.UtcNow)
            : throw DeployException.Failed(result.Error);
    }

    /// <summary>Where etcd's member on a host looks for those on other hosts.</summary>
    private IEnumerable<string> PeersOf(SwarmNode node, IReadOnlyList<SwarmNode> nodes) =>
        Topology.Etcd.HostPort is int port && node.Label(EtcdLabel) is not null
            ? nodes
                .Where(n => n.Ready && n.Id != node.Id && Topology.Etcd.Members.Any(m => m.Host == n.Label(EtcdLabel)))
                .Select(n => string.Create(CultureInfo.InvariantCulture, $"{n.Hostname}|{n.Address}|{port}"))
            : [];

    private string EtcdLabel => $"{Topology.LabelPrefix}etcd";
}
