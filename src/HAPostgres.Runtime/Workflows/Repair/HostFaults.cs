using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Finds hosts that are unavailable or have lost their labels or directories.</summary>
internal sealed class HostFaults(CommandContext context, Evidence evidence)
{
    /// <summary>The kind of the step that restores labels.</summary>
    public const string Labeling = "label";

    private ClusterTopology Topology => evidence.Deployed;

    public IEnumerable<Fault> Find() =>
        evidence.HasRun ? [.. Topology.Hosts.Select(h => OfNode(h.Name)).OfType<Fault>(), .. OfDirectories()] : [];

    private Fault? OfNode(string host)
    {
        SwarmNode? labeled = evidence.State.Nodes.FirstOrDefault(n => NodeLabels.IsHost(Topology, host, n));
        if (evidence.NodeOf(host) is not { } node)
            return labeled is null
                ? null
                : new(labeled.Hostname, $"Swarm reports that the node is down (address {labeled.Address})")
                {
                    Manual =
                        "Start the host and its Docker Engine, and check its network. If the swarm uses autolock, unlock the node. If its "
                        + "address has changed, join it to the swarm again (docs/hosts.md).",
                    Note = "If the host is permanently lost, replace it instead (docs/hosts.md).",
                };
        if (node.UnreachableAt is { } advertised && advertised != node.Address)
            return new(node.Hostname, $"the host's address is {node.Address}, but the swarm tries to reach it at {advertised}")
            {
                Manual =
                    "Restore the previous address, or let the node leave the swarm and join it again (docs/hosts.md). Its data is kept.",
            };
        if (node.Availability == "drain")
            return new(node.Hostname, "the node is drained, so it runs no tasks")
            {
                Command = $"docker node update --availability active {node.Hostname}",
            };

        // A label that the manifest has given up may have been removed on purpose.
        Dictionary<string, string> missing = NodeLabels
            .Of(Topology, host)
            .Intersect(NodeLabels.Of(context.Topology, host))
            .Where(l => node.Label(l.Key) is null)
            .ToDictionary();
        if (missing.Count == 0)
            return null;
        Fault fault = new(
            node.Hostname,
            $"the node is missing the labels {string.Join(", ", missing.Select(static l => $"{l.Key}={l.Value}"))}"
        );
        bool holdsData = HostNeeds
            .Directories(Topology, host)
            .Any(d =>
                evidence.Hosts.GetValueOrDefault(host)?.Directories.Any(s => s.Mark == new DirectoryMark(Topology.Name, d.Member)) == true
            );
        bool labeledElsewhere = evidence.State.Nodes.Any(n => n.Ready && n != node && NodeLabels.IsHost(Topology, host, n));
        return (labeled == node || holdsData) && !labeledElsewhere
            ? fault with
            {
                Steps = [new(Labeling, node.Hostname, $"label node {node.Hostname}", Effect.Nothing, LabelAsync)],
            }
            : fault with
            {
                Command = $"up --map {host}={node.Id}",
                Note = "If the node has no data, its members are rebuilt.",
            };

        async Task LabelAsync(CancellationToken cancel)
        {
            if (labeled is { Ready: false })
                await NodeLabels.RemoveAsync(context.Swarm, labeled, NodeLabels.Names(Topology), cancel);
            await NodeLabels.SetAsync(context.Swarm, node, missing, cancel);
        }
    }

    private IEnumerable<Fault> OfDirectories()
    {
        const string Mount = "If a disk is only unmounted, mount it and restart Docker on its host instead.";
        DeployedMember[] members = [.. evidence.Members(MemberKind.Patroni)];
        if (members.Length > 0 && members.All(m => evidence.DirectoryOf(m) is { HoldsDatabase: false }))
        {
            yield return new(Topology.Name, "no member has any data")
            {
                Command =
                    Topology.Backup is null ? null
                    : members.All(m => evidence.DirectoryOf(m)!.Ready) ? "restore"
                    : "setup",
                Note = $"{Mount} Otherwise, only a backup can recover the data (docs/disaster-recovery.md).",
            };
            yield break;
        }
        // Without a leader to copy from, an empty member could bootstrap a new cluster.
        foreach (DeployedMember member in evidence.View?.ServingLeader is null ? [] : members.Where(m => !evidence.Serves(m.Name)))
        {
            if (evidence.NodeOf(member.Host) is not { } node || !NodeLabels.IsHost(Topology, member.Host, node))
                continue;
            if (evidence.DirectoryOf(member) is { IsEmpty: true, Ready: false })
                yield return new(member.Name, $"the data directory {member.Data} is missing on {node.Hostname}")
                {
                    Note = $"The member then copies the data from the leader. {Mount}",
                    Steps =
                    [
                        new(
                            "rebuild",
                            member.Name,
                            $"create the directory of {member.Name}",
                            Effect.RestartOfReplica,
                            c => RebuildAsync(member, node, c)
                        ),
                    ],
                };
        }
    }

    private async Task RebuildAsync(DeployedMember member, SwarmNode node, CancellationToken cancel)
    {
        await new HostPreparation([new(member.Name, member.Data)], []).RunAsync(context, node, cancel);
        // A running container still has the deleted directory mounted.
        await ServiceRestart.RunAsync(context, [member.Service], cancel);
    }
}
