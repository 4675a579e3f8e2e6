using Docker.DotNet.Models;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>What is wrong with nodes, services, secrets and certificates.</summary>
internal sealed class SwarmFindings(ClusterTopology topology, ClusterState cluster, DoctorFacts facts)
{
    public IEnumerable<Finding> All() =>
        [.. Nodes(), .. Services(), .. Images(), .. Secrets(), .. CertificateFindings.Of(topology, cluster, facts.At), .. Ports()];

    private IEnumerable<Finding> Nodes()
    {
        foreach (SwarmNode node in cluster.Nodes.Where(n => !n.Ready && facts.Faults.All(f => f.Where != n.Hostname)))
            yield return cluster.Nodes.Any(n => n.Ready && n.Hostname == node.Hostname)
                ? Finding.Advice(
                    node.Hostname,
                    "the node has joined the swarm again, and its previous entry remains",
                    $"Run 'docker node rm {node.Id}'."
                )
                : Finding.Problem(
                    node.Hostname,
                    "Swarm reports that the node is down",
                    "Start Docker Engine on the node, or check its network."
                );
        foreach (SwarmNode node in cluster.Nodes.Where(static n => n.Ready && n.Availability != "active"))
            yield return Finding.For(
                "<node>",
                Severity.Warning,
                node.Hostname,
                $"the node does not accept tasks (availability {node.Availability})",
                "Run 'docker node update --availability active <node>'."
            );
        foreach (SwarmNode node in cluster.Nodes.Where(static n => n is { Ready: true, UnreachableAt: not null }))
            yield return Finding
                .Problem(
                    node.Hostname,
                    "the other managers cannot reach this manager, so the host was not checked",
                    $"Check that the host is up and accepts connections at {node.UnreachableAt}:2377."
                )
                .AsSymptom();

        int managers = cluster.Nodes.Count(static n => n.Manager);
        if (managers is > 0 and < 3 && cluster.Nodes.Count >= 3)
            yield return Finding.Warning(
                "swarm",
                $"the swarm has {managers} manager{(managers == 1 ? "" : "s")}. If a manager fails, the swarm loses quorum and cannot be "
                    + "changed",
                "Promote workers with 'docker node promote <node>'. Three managers tolerate one failure."
            );
        else if (managers is 2)
            yield return Finding.Warning(
                "swarm",
                "the swarm has 2 managers and loses quorum if either fails",
                "Use one or three managers."
            );
        List<string> versions =
        [
            .. cluster.Nodes.Where(static n => n.Ready).Select(static n => n.EngineVersion).Distinct().Order(StringComparer.Ordinal),
        ];
        if (versions.Count > 1)
            yield return Finding.Advice(
                "swarm",
                "Docker Engine versions differ: "
                    + $"{string.Join(", ", cluster.Nodes.Select(static n => $"{n.Hostname} {n.EngineVersion}"))}",
                "Update the hosts to the same version, one at a time."
            );
        if (!topology.IsDevelopment && facts.Heartbeat is { } heartbeat && SwarmHeartbeat.Advice(heartbeat) is { } advice)
            yield return Finding.Advice("swarm", advice.What, advice.Remedy);
        if (TaskHistory.Advice(facts.TaskHistory) is { } history)
            yield return Finding.Warning("swarm", history.What, history.Remedy);
        foreach (
            string label in NodeLabels
                .Needed(topology)
                .Where(l => cluster.Nodes.Count > 0 && !cluster.Nodes.Any(n => n.Label(l) is not null))
        )
            yield return Finding.Problem("swarm", $"no node has the label {label}", "Run 'setup' to label the nodes.").AsSymptom();
    }

    private IEnumerable<Finding> Services()
    {
        if (cluster.IsStopped)
            yield return Finding.Problem(topology.Name, "the cluster is stopped and does not accept connections", "Run 'start'.") with
            {
                Role = FindingRole.Cause,
            };
        foreach (string name in facts.Leftovers)
            yield return Finding.For(
                "<job>",
                Severity.Advice,
                name,
                "leftover job from an interrupted command",
                "Run 'docker service rm <job>', or let the next command that changes the cluster remove it."
            );
        Dictionary<string, string> names = cluster.Services.ToDictionary(static s => s.ID ?? "", s => s.Spec?.Name ?? "");
        foreach (
            IGrouping<string, TaskResponse> killed in cluster
                .Tasks.Where(t => WasKilled(t) && names.ContainsKey(t.ServiceID ?? ""))
                .GroupBy(static t => t.ServiceID!)
        )
            yield return new Finding(
                cluster.Service(names[killed.Key]).Converged ? Severity.Warning : Severity.Problem,
                names[killed.Key],
                $"the container was killed with SIGKILL (exit code 137) {(killed.Count() == 1 ? "once" : $"{killed.Count()} times")}",
                "Swarm does not record the cause. If the kill was not intentional, check 'logs', and check State.OOMKilled with 'docker "
                    + "inspect' on the container's host."
            ).AsSymptom();
        foreach (
            SwarmService service in cluster.Services.Where(static s =>
                s.ServiceStatus is { } status && status.RunningTasks < status.DesiredTasks
            )
        )
        {
            // A drained host's task, for one: it has never run, and has no log.
            string? waits = cluster
                .Tasks.FirstOrDefault(t => t.ServiceID == service.ID && t.Status is { State: TaskState.Pending, Err.Length: > 0 })
                ?.Status?.Err;
            yield return Finding
                .For(
                    "<service>",
                    Severity.Problem,
                    service.Spec!.Name!,
                    $"{service.ServiceStatus!.RunningTasks} of {service.ServiceStatus.DesiredTasks} tasks are "
                        + $"running{(waits is null ? "" : $": {waits}")}",
                    waits is null
                        ? "Run 'logs <service>' to find the cause."
                        : "Swarm starts the task when a suitable node is available. Run 'status' to check the node states and labels.",
                    ServiceKinds.KeyOf(topology, service.Spec.Name!)
                )
                .AsSymptom();
        }
    }

    private IEnumerable<Finding> Images()
    {
        Dictionary<string, string> nodes = cluster.Nodes.ToDictionary(static n => n.Id, static n => n.Hostname);
        Dictionary<string, string> wanted = cluster
            .Services.Select(s => (s.ID, Image: ImageOf(s.Spec!.Name!)))
            .Where(static s => s.Image is not null)
            .ToDictionary(static s => s.ID!, static s => s.Image!);
        foreach (
            var other in cluster
                .Tasks.Where(static t => t.Status?.State == TaskState.Running)
                .Select(t =>
                    (Wanted: wanted.GetValueOrDefault(t.ServiceID ?? ""), Image: t.Spec?.ContainerSpec?.Image?.Split('@')[0], t.NodeID)
                )
                .Where(static t => t is { Wanted: not null, Image: not null } && t.Image != t.Wanted)
                .GroupBy(static t => (t.Image, t.Wanted), t => nodes.GetValueOrDefault(t.NodeID ?? "", t.NodeID ?? "a removed node"))
        )
            yield return Finding.Advice(
                string.Join(", ", other.Distinct().Order(StringComparer.Ordinal)),
                $"the running image is {other.Key.Image}, but the manifest specifies {other.Key.Wanted}",
                "Run 'plan' to review the update, and 'deploy' to apply it."
            );
        foreach (ImageUpdates due in facts.Updates.IsSeen(out IReadOnlyList<ImageUpdates>? known, out _) ? known : [])
            yield return Finding.Warning(due.Image, due.Describe(), SecurityUpdates.Remedy);
    }

    private string? ImageOf(string service) =>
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

    private IEnumerable<Finding> Secrets()
    {
        foreach (SecretFile secret in topology.Secrets.Where(s => !facts.SecretNames.Contains(s.Name)))
            yield return Finding.Problem(secret.Name, "the Swarm secret is missing", "Run 'setup' to create it.");
        foreach (
            string unused in facts.SecretNames.Where(n =>
                n.StartsWith($"{topology.Name}_", StringComparison.Ordinal) && topology.Secrets.All(s => s.Name != n)
            )
        )
            yield return Finding.For(
                "<secret>",
                Severity.Advice,
                unused,
                "the manifest does not use this Swarm secret",
                "If no service needs it, run 'docker secret rm <secret>'."
            );
        foreach (OutdatedMount mount in facts.OutdatedMounts)
            yield return Finding.Warning(mount.Service, $"the service mounts {mount.Secret}, which a rotation has replaced", mount.Remedy);
        foreach ((string path, string mode) in facts.ExposedSecrets)
            yield return Finding.Problem(
                path,
                $"accessible to other users of this machine ({mode})",
                "Run 'setup' to restrict the permissions. If other users may have read the passwords and keys, treat them as "
                    + "compromised."
            );
    }

    private IEnumerable<Finding> Ports()
    {
        string overlay = topology.Networks.Encrypted
            ? ""
            : ". If 4789/udp is also reachable, this machine can inject packets into the cluster's networks";
        foreach (IGrouping<int, OpenPort> open in facts.OpenPorts.GroupBy(static p => p.Port).OrderBy(static g => g.Key))
        {
            yield return Finding.Warning(
                string.Join(", ", open.Select(static p => p.Node)),
                $"{open.Key}/tcp is reachable from this machine, which is outside the swarm{overlay}",
                "Configure the firewall on each host to allow this port and all Swarm ports (2377, 7946, 4789) only from swarm "
                    + "hosts (docs/networking.md)."
            );
        }
    }

    // 128 and the number of SIGKILL; the engine does not tell the swarm who sent it.
    private static bool WasKilled(TaskResponse task) => task.Status is { State: TaskState.Failed, ContainerStatus.ExitCode: 137 };
}
