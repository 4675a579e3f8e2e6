using Docker.DotNet.Models;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The services must exist as deployed, and run all their tasks.</summary>
internal sealed class ServiceRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    /// <summary>128 plus the number of SIGKILL.</summary>
    private const int Killed = 137;

    public override IEnumerable<Finding> Find() =>
        [.. Stack(), .. RemovedWhileStopped(), .. Operations(), .. State.Services.SelectMany(Tasks), .. Images()];

    /// <summary>The finding for a service that does not run all its tasks.</summary>
    public Finding Missing(string name)
    {
        ServiceState now = State.Service(name);
        string count = now.Desired == 0 ? "the service has no tasks" : $"{now.Running} of {now.Desired} tasks are running";
        var tasks = State.Services.Where(s => s.Spec!.Name == name).SelectMany(State.TasksOf);
        // A pending task has never run, so it has no log.
        return tasks.FirstOrDefault(static t => t.Status is { State: TaskState.Pending, Err.Length: > 0 }) is { } task
            ? Symptom("tasks-pending", name, $"{count}: {task.Status!.Err}")
                .Advise("Swarm starts the task when a suitable node is available. Run 'status' to check the node states and labels.")
            : Symptom("tasks-missing", name, count).SeeLog("service", name: ServiceKinds.KeyOf(Manifest, name));
    }

    private IEnumerable<Finding> Stack()
    {
        bool isSetUp =
            Deployed.Secrets.All(s => State.Secrets.Contains(s.Name)) && State.Networks.ContainsKey(Deployed.Networks.Application);
        if (State.Services.Count == 0 && !State.IsAsked)
        {
            Finding none = Outage("no-services", Deployed.Name, "the swarm has no services of this cluster");
            yield return (isSetUp ? Repair(none) : none.Run(Hapg("up"))).Advise("Existing data on the hosts is kept.");
            yield break;
        }
        if (State.HostsWithoutImages.Any())
        {
            const string Ssh =
                "Set DOCKER_HOST=ssh://USER@MANAGER, so that images can be copied, or load them yourself (docs/updating.md).";
            Finding images = Outage("images-missing", List(State.HostsWithoutImages), "images are missing, so tasks cannot start");
            bool canCopy = State.Local?.UsesSsh == true || State.Nodes.Count == 1 || !OwnImages.IsLocal(Deployed.Patroni.Image);
            yield return Repair(canCopy ? images : images.First(Ssh));
        }
        // An unfinished operation changes services on purpose.
        bool isSettled =
            !State.IsStopped
            && Unfinished.All(static o => o.Kind is OperationKind.DatabaseRestore or OperationKind.Repair or OperationKind.Drain);
        foreach (ServiceSpec wanted in isSettled ? State.Deployed?.Services ?? [] : [])
        {
            if (State.Spec(wanted.Name!) is not { } spec)
                yield return Repair(Outage("service-removed", wanted.Name!, "the service was removed"));
            else if (
                !State.Service(wanted.Name!).Converged
                && !RepairStep.ReduceEtcd.IsPrivate(spec)
                && ServiceChanges.Differences(spec, wanted) is { Count: > 0 } changes
            )
            {
                string parts = List(changes.Select(static c => SpecPath.Describe(c.Path)));
                yield return Repair(Outage("service-changed", wanted.Name!, $"the service does not run after a manual change of {parts}"));
            }
        }
    }

    /// <summary>'start' may need these services for a quorum, and 'deploy' cannot run before it.</summary>
    private IEnumerable<Finding> RemovedWhileStopped() =>
        from name in State.LastRecord?.State.Services.Select(static s => s.Name!) ?? []
        where (State.IsStopped || During(OperationKind.Start)) && State.Spec(name) is null
        where ServiceKinds.Of(Deployed, name) == ServiceKind.Etcd
        select Repair(
            Outage("service-removed", name, "the service was removed"),
            new RepairStep.CreateService(State.LastRecord!.State, name)
        );

    private IEnumerable<Finding> Operations()
    {
        // The newest operation must finish first. Finishing an upgrade or an import is the operator's decision, not a repair.
        foreach (UnfinishedOperation operation in Unfinished.Where(static o => o.Kind != OperationKind.Repair).Reverse())
            yield return Problem("operation-unfinished", operation.Word, $"{operation}")
                .Advise(operation.Remedy, operation.Serves ? null : operation.Command)
                .As(Conflicts.IsOffline(operation) ? FindingRole.Cause : FindingRole.Independent);
        if (State.IsStopped)
            yield return Repair(Outage("stopped", Manifest.Name, "the cluster is stopped and does not accept connections"));
        foreach (string name in State.Upkeep.Known?.Leftovers ?? [])
            yield return Advice("job-leftover", name, "leftover job from an interrupted command")
                .For("job", static (f, job) => f.Run(Invocation.Docker($"service rm {job}"), "or any command that changes the cluster"));
    }

    private IEnumerable<Finding> Tasks(SwarmService service)
    {
        ServiceState now = State.Service(service.Spec!.Name!);
        int kills = State.TasksOf(service).Count(static t => t.Status is { State: TaskState.Failed, ContainerStatus.ExitCode: Killed });
        if (kills > 0)
        {
            string what = $"the container was killed with SIGKILL (exit code {Killed}) {(kills == 1 ? "once" : $"{kills} times")}";
            yield return new Finding("task-killed", now.Converged ? Severity.Warning : Severity.Problem, now.Name, what)
                .Advise("If the kill was not intentional, check 'logs', and check State.OOMKilled with 'docker inspect' on the host.")
                .As(FindingRole.Symptom);
        }
        if (now.Running < now.Desired)
            yield return Missing(now.Name);
    }

    private IEnumerable<Finding> Images()
    {
        var outdated =
            from service in State.Services
            from task in State.TasksOf(service)
            let images = (Running: task.Spec?.ContainerSpec?.Image?.Split('@')[0], Wanted: ImageOf(service.Spec!.Name!))
            where task is { Status.State: TaskState.Running, DesiredState: TaskState.Running }
            where images is (not null, not null) && images.Running != images.Wanted
            group State.Nodes.FirstOrDefault(n => n.Id == task.NodeID)?.Hostname
                ?? "a removed node" by $"the running image is {images.Running}, but the manifest specifies {images.Wanted}";
        foreach (IGrouping<string, string> hosts in outdated)
            yield return Advice("image-outdated", List(hosts.Distinct().Order(StringComparer.Ordinal)), hosts.Key)
                .Advise("Run 'plan' to review the update, and 'deploy' to apply it.");
        foreach (ImageUpdates due in State.Updates.Known ?? [])
            yield return Warning("security-updates", due.Image, due.Describe()).Advise(SecurityUpdates.Remedy, Hapg("deploy --rebuild"));
    }

    private string? ImageOf(string service) =>
        ServiceKinds.Of(Manifest, service) switch
        {
            ServiceKind.Etcd => Manifest.Etcd.Image,
            ServiceKind.Patroni or ServiceKind.Backup => Manifest.Patroni.Image,
            ServiceKind.Proxy => Manifest.HAProxy.Image,
            ServiceKind.Pooler => Manifest.PgBouncer.Image,
            ServiceKind.Metrics => Manifest.Monitoring!.Image,
            ServiceKind.Prometheus => Manifest.Monitoring!.Prometheus!.Image,
            ServiceKind.Grafana => Manifest.Monitoring!.Prometheus!.Grafana!.Image,
            ServiceKind.Status => Manifest.Monitoring!.StatusPage!.Image,
            _ => null,
        };
}
