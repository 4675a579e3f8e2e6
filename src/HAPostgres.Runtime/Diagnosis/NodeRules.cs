using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Each host needs a ready node with its labels, and the swarm must survive the loss of one.</summary>
internal sealed class NodeRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public override IEnumerable<Finding> Find() =>
        [.. State.Nodes.Select(Of).Concat(Deployed.Hosts.Select(h => Labels(h.Name))).OfType<Finding>(), .. Swarm()];

    public Finding? Of(SwarmNode node)
    {
        // A deployment needs every host, so one that is down is also a cause if the stack was removed.
        bool isHost = (State.Services.Count > 0 || !node.Ready) && Deployed.Hosts.Any(h => NodeLabels.IsHost(Deployed, h.Name, node));
        string name = node.Hostname;
        if (!node.Ready && State.Nodes.Any(n => n.Ready && n.Hostname == name))
            return Advice("node-duplicate", name, "the node has joined the swarm again, and its previous entry remains")
                .Run(Invocation.Docker($"node rm {node.Id}"));
        if (!node.Ready)
        {
            string what = node.IsUnknown
                ? "the node may be down, because it has not reported since the Swarm managers elected a leader"
                : "Swarm reports that the node is down";
            Finding down = Problem("node-down", name, $"{what} (address {node.Address})")
                .First("Start the host and its Docker Engine, and check its network. If the swarm uses autolock, unlock the node.")
                .Advise("If its address has changed, join it to the swarm again (docs/hosts.md).");
            return isHost
                ? Repair(down.As(FindingRole.Cause)).Advise("If the host is permanently lost, replace it instead (docs/hosts.md).")
                : down;
        }
        if (node.UnreachableAt is { } old && old != node.Address && isHost)
            return Repair(
                Outage("node-address", name, $"the host's address is {node.Address}, but the swarm tries to reach it at {old}")
                    .First("Restore the previous address, or let the node leave the swarm and join it again (docs/hosts.md).")
            );
        if (node.UnreachableAt is not null)
            return Symptom("manager-unreachable", name, "the other managers cannot reach this manager, so the host was not checked")
                .Advise($"Check that the host is up and accepts connections at {node.UnreachableAt}:2377.");
        Finding? idle =
            node.Availability == "active" ? null
            : node.Availability == "drain" && isHost ? Outage("node-availability", name, "the node is drained, so it runs no tasks")
            : Warning("node-availability", name, $"the node does not accept tasks (availability {node.Availability})");
        if (
            idle is not null
            && Unfinished.FirstOrDefault(static o => o.Kind == OperationKind.Drain)?.Data.GetString() is { } drained
            && State.NodeOf(Deployed, drained) == node
        )
            return idle.First("Complete the host's maintenance.").Run(Hapg($"drain {drained} --finish"));
        return idle?.For("node", static (f, host) => f.Run(Invocation.Docker($"node update --availability active {host}")));
    }

    private Finding? Labels(string host)
    {
        if (!State.HasRun || State.NodeOf(Deployed, host) is not { UnreachableAt: null, Availability: not "drain" } node)
            return null;
        // A label that the manifest has given up may have been removed on purpose.
        var kept = NodeLabels.Of(Deployed, host).Intersect(NodeLabels.Of(Manifest, host));
        if (kept.Where(l => node.Label(l.Key) is null).ToDictionary() is not { Count: > 0 } missing)
            return null;
        string labels = List(missing.Select(static l => $"{l.Key}={l.Value}"));
        Finding finding = Outage("labels-missing", node.Hostname, $"the node is missing the labels {labels}");
        bool holdsData = HostNeeds
            .Directories(Deployed, host)
            .Any(d => State.Directory(host, d.Path)?.Mark == new DirectoryMark(Deployed.Name, d.Member));
        SwarmNode? other = State.Nodes.Where(n => n != node && NodeLabels.IsHost(Deployed, host, n)).MaxBy(static n => n.Ready);
        return (NodeLabels.IsHost(Deployed, host, node) || holdsData) && other?.Ready != true
            ? Repair(finding, new RepairStep.Label(node, missing, other))
            : finding.Run(Hapg($"up --map {host}={node.Id}")).Advise("If the node has no data, its members are rebuilt.");
    }

    private IEnumerable<Finding> Swarm()
    {
        IReadOnlyList<SwarmNode> nodes = State.Nodes;
        if (nodes.Count(static n => n.Manager) is var managers && (managers, nodes.Count) is (1, >= 3) or (2, _))
            yield return Warning("managers", "swarm", $"the swarm has {Plural.Of(managers, "manager")}, and loses quorum if one fails")
                .Advise(nodes.Count < 3 ? "Use one or three managers." : "Promote workers with 'docker node promote <node>' to get three.");
        string versions = List(nodes.Select(static n => $"{n.Hostname} {n.EngineVersion}"));
        if (nodes.Where(static n => n.Ready).DistinctBy(static n => n.EngineVersion).Count() > 1)
            yield return Advice("engine-versions", "swarm", $"Docker Engine versions differ: {versions}")
                .Advise("Update the hosts to the same version, one at a time.");
        if (!Manifest.IsDevelopment && State.Upkeep.Known?.Heartbeat is { } heartbeat && SwarmHeartbeat.Advice(heartbeat) is { } advice)
            yield return Advice("heartbeat", "swarm", advice.What).Advise(advice.Remedy, SwarmHeartbeat.Command);
        if (TaskHistory.Advice(State.Upkeep.Known?.TaskHistory) is { } history)
            yield return Warning("task-history", "swarm", history.What).Advise(history.Remedy, TaskHistory.Command);
        foreach (string label in NodeLabels.Needed(Manifest).Where(l => nodes.Count > 0 && nodes.All(n => n.Label(l) is null)))
            yield return Symptom("label-unassigned", "swarm", $"no node has the label {label}").Run(Hapg("setup"), "to label the nodes");
    }
}
