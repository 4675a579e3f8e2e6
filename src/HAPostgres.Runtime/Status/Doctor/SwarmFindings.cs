using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>What is wrong with nodes, services, secrets and certificates.</summary>
internal static class SwarmFindings
{
    public static IEnumerable<Finding> Of(ClusterTopology topology, Snapshot snapshot) =>
        Nodes(topology, snapshot)
            .Concat(Services(topology, snapshot))
            .Concat(Images(topology, snapshot))
            .Concat(Secrets(topology, snapshot))
            .Concat(Ports(topology, snapshot));

    private static IEnumerable<Finding> Nodes(ClusterTopology topology, Snapshot snapshot)
    {
        foreach (SwarmNode node in snapshot.State.Nodes.Where(static n => !n.Ready))
            yield return new(Severity.Problem, node.Hostname, "is down, as the swarm sees it", "Start its engine, or look at its network.");
        foreach (SwarmNode node in snapshot.State.Nodes.Where(static n => n.Ready && n.Availability != "active"))
            yield return new(
                Severity.Warning,
                node.Hostname,
                $"takes no tasks (availability {node.Availability})",
                $"docker node update --availability active {node.Hostname}"
            );
        int managers = snapshot.State.Nodes.Count(static n => n.Manager);
        if (managers is > 0 and < 3 && snapshot.State.Nodes.Count >= 3)
            yield return new(
                Severity.Warning,
                "swarm",
                $"has {managers} manager{(managers == 1 ? "" : "s")}: after the loss of one the swarm has no quorum, and nothing can be "
                    + "changed",
                "Promote a worker: docker node promote <node>. Three managers survive the loss of one."
            );
        else if (managers is 2)
            yield return new(
                Severity.Warning,
                "swarm",
                "has 2 managers, which need each other: the loss of either leaves no majority",
                "Have one or three."
            );
        List<string> versions =
        [
            .. snapshot.State.Nodes.Where(static n => n.Ready).Select(static n => n.EngineVersion).Distinct().Order(StringComparer.Ordinal),
        ];
        if (versions.Count > 1)
            yield return new(
                Severity.Advice,
                "swarm",
                $"engines differ: {string.Join(", ", snapshot.State.Nodes.Select(static n => $"{n.Hostname} {n.EngineVersion}"))}",
                "Bring the hosts to one version, one at a time."
            );
        if (snapshot.Heartbeat is { } heartbeat && SwarmHeartbeat.Advice(heartbeat) is { } advice)
            yield return new(Severity.Advice, "swarm", advice.What, advice.Remedy);
        if (TaskHistory.Advice(snapshot.TaskHistory) is { } history)
            yield return new(Severity.Warning, "swarm", history.What, history.Remedy);
        foreach (
            string label in NodeLabels
                .Needed(topology)
                .Where(l => snapshot.State.Nodes.Count > 0 && !snapshot.State.Nodes.Any(n => n.Label(l) is not null))
        )
            yield return new(Severity.Problem, "swarm", $"no node carries the label {label}", "'setup' labels the nodes.");
    }

    private static IEnumerable<Finding> Services(ClusterTopology topology, Snapshot snapshot)
    {
        if (snapshot.State.IsStopped)
            yield return new(Severity.Problem, topology.Name, "is stopped: nobody can read or write", "'start' brings it back.");
        foreach (string name in snapshot.Leftovers)
            yield return new(
                Severity.Advice,
                name,
                "is a one-shot service that a killed program left behind",
                $"docker service rm {name}; the next command that changes the cluster does it too."
            );
        Dictionary<string, string> names = snapshot.State.Services.ToDictionary(static s => s.ID ?? "", s => s.Spec?.Name ?? "");
        foreach (
            IGrouping<string, TaskResponse> killed in snapshot
                .State.Tasks.Where(t => IsOutOfMemory(t) && names.ContainsKey(t.ServiceID ?? ""))
                .GroupBy(static t => t.ServiceID!)
        )
            yield return new(
                Severity.Problem,
                names[killed.Key],
                $"was killed {killed.Count()} times, as containers are that pass their memory limit (exit code 137)",
                "Raise its memory limit in the manifest, or lower what it may use; 'logs' shows what it did."
            );
        foreach (
            SwarmService service in snapshot.State.Services.Where(static s =>
                s.ServiceStatus is { } status && status.RunningTasks < status.DesiredTasks
            )
        )
        {
            // A drained host's task, for one: it has never run, and has no log.
            string? waits = snapshot
                .State.Tasks.FirstOrDefault(t => t.ServiceID == service.ID && t.Status is { State: TaskState.Pending, Err.Length: > 0 })
                ?.Status?.Err;
            yield return new(
                Severity.Problem,
                service.Spec!.Name!,
                $"{service.ServiceStatus!.RunningTasks} of {service.ServiceStatus.DesiredTasks} tasks "
                    + $"run{(waits is null ? "" : $": {waits}")}",
                waits is null
                    ? $"'logs {service.Spec.Name![(topology.Name.Length + 1)..]}' shows why."
                    : "Swarm starts the task as soon as a node takes it; 'status' shows the nodes with their state and labels."
            );
        }
    }

    private static IEnumerable<Finding> Images(ClusterTopology topology, Snapshot snapshot)
    {
        Dictionary<string, string> nodes = snapshot.State.Nodes.ToDictionary(static n => n.Id, static n => n.Hostname);
        Dictionary<string, string> wanted = snapshot
            .State.Services.Select(s => (s.ID, Image: ImageOf(topology, s.Spec!.Name!)))
            .Where(static s => s.Image is not null)
            .ToDictionary(static s => s.ID!, static s => s.Image!);
        foreach (
            var other in snapshot
                .State.Tasks.Where(static t => t.Status?.State == TaskState.Running)
                .Select(t =>
                    (Wanted: wanted.GetValueOrDefault(t.ServiceID ?? ""), Image: t.Spec?.ContainerSpec?.Image?.Split('@')[0], t.NodeID)
                )
                .Where(static t => t is { Wanted: not null, Image: not null } && t.Image != t.Wanted)
                .GroupBy(static t => (t.Image, t.Wanted), t => nodes.GetValueOrDefault(t.NodeID ?? "", t.NodeID ?? "a node that has left"))
        )
            yield return new(
                Severity.Advice,
                string.Join(", ", other.Distinct().Order(StringComparer.Ordinal)),
                $"runs the image {other.Key.Image}, and the manifest has {other.Key.Wanted}",
                "'plan' shows what an update changes, and 'deploy' does it."
            );
        foreach (ImageUpdates due in snapshot.Updates.IsSeen(out IReadOnlyList<ImageUpdates>? known, out _) ? known : [])
            yield return new(Severity.Warning, due.Image, due.Describe(), SecurityUpdates.Remedy);
    }

    private static string? ImageOf(ClusterTopology topology, string service) =>
        ServiceKinds.Of(topology, service) switch
        {
            ServiceKind.Etcd => topology.Etcd.Image,
            ServiceKind.Patroni or ServiceKind.Backup => topology.Patroni.Image,
            ServiceKind.Proxy => topology.HAProxy.Image,
            ServiceKind.Pooler => topology.PgBouncer.Image,
            ServiceKind.Metrics => topology.Monitoring!.Image,
            ServiceKind.Prometheus => topology.Monitoring!.Prometheus!.Image,
            ServiceKind.Grafana => topology.Monitoring!.Prometheus!.Grafana!.Image,
            ServiceKind.Status => topology.Monitoring!.StatusPage!.Image,
            _ => null,
        };

    private static IEnumerable<Finding> Secrets(ClusterTopology topology, Snapshot snapshot)
    {
        foreach (SecretFile secret in topology.Secrets.Where(s => !snapshot.SecretNames.Contains(s.Name)))
            yield return new(Severity.Problem, secret.Name, "is a secret that the swarm does not have", "'setup' makes it.");
        foreach (
            string unused in snapshot.SecretNames.Where(n =>
                n.StartsWith($"{topology.Name}_", StringComparison.Ordinal) && topology.Secrets.All(s => s.Name != n)
            )
        )
            yield return new(
                Severity.Advice,
                unused,
                "is a secret of this cluster that the manifest does not use",
                $"When no service needs it: docker secret rm {unused}"
            );
        foreach ((string path, string mode) in snapshot.ExposedSecrets)
            yield return new(
                Severity.Problem,
                path,
                $"is open to others on this machine (mode {mode})",
                "'setup' makes it private. If others may have read it, the passwords and keys in it are no longer secret."
            );
        foreach (
            ClusterCertificate due in snapshot.State.Certificates.IsSeen(out IReadOnlyList<ClusterCertificate>? all, out _)
                ? all.Where(c => c.IsDue(snapshot.At))
                : []
        )
            yield return new(
                due.HasEnded(snapshot.At) ? Severity.Problem : Severity.Warning,
                due.File,
                due.End(snapshot.At),
                due.Remedy(topology)
            );
    }

    private static IEnumerable<Finding> Ports(ClusterTopology topology, Snapshot snapshot)
    {
        string overlay = topology.Networks.Encrypted
            ? ""
            : "; if 4789/udp does too, packets can be put into the cluster's networks from here";
        foreach (IGrouping<int, OpenPort> open in snapshot.OpenPorts.GroupBy(static p => p.Port).OrderBy(static g => g.Key))
        {
            yield return new(
                Severity.Warning,
                string.Join(", ", open.Select(static p => p.Node)),
                $"{open.Key}/tcp answers this machine, which is no host of the swarm{overlay}",
                "A firewall on each host takes it from the swarm's hosts only, and 2377/tcp, 7946/tcp, 7946/udp and 4789/udp: "
                    + "docs/security.md."
            );
        }
    }

    // 128 and the number of SIGKILL; the engine does not tell the swarm who sent it.
    private static bool IsOutOfMemory(TaskResponse task) => task.Status is { State: TaskState.Failed, ContainerStatus.ExitCode: 137 };
}
