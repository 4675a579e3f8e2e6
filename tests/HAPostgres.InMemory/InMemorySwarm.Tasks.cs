using Docker.DotNet;
using Docker.DotNet.Models;

namespace HAPostgres.InMemory;

/// <summary>The containers of the services, and their logs.</summary>
internal sealed partial class InMemorySwarm
{
    /// <summary>Runs the script of a one-shot service.</summary>
    public Func<JobRequest, JobAnswer> RunJob { get; set; } = static job => throw new NotSupportedException(job.Purpose);

    /// <summary>Why a container of a service does not start on a node; null where it does.</summary>
    public Func<ServiceSpec, NodeListResponse, string?> FailureOf { get; set; } = static (_, _) => null;

    /// <summary>From the placement of a task to the first health check that passes; one-shot services take no time.</summary>
    public TimeSpan StartTime { get; set; }

    /// <summary>The tasks of these services do not become healthy before the given times.</summary>
    public Dictionary<string, DateTime> HeldUntil { get; } = [];

    /// <summary>How long a container runs on after it was told to stop.</summary>
    public TimeSpan StopTime { get; set; }

    /// <summary>Whether the manager gets no logs from hosts now.</summary>
    public Func<bool> LogsAreAway { get; set; } = static () => false;

    /// <returns>Ids of the tasks of a service that run on nodes that are up.</returns>
    public IReadOnlyList<string> RunningTasks(string service) => [.. Reached(service).Select(static t => t.ID!)];

    /// <summary>Makes the newest container of a service exit.</summary>
    public void Exit(string service, int code)
    {
        lock (_lock)
        {
            _tasks.Exit(Services.Single(s => s.Spec!.Name == service), code);
            // The next task gets a later time, by which the product sorts.
            _version++;
        }
    }

    /// <summary>Whether a container of the service runs, also one that was told to stop.</summary>
    public bool HasContainer(string service)
    {
        lock (_lock)
            return _services.Find(s => s.Spec!.Name == service) is { } found && _tasks.HasContainer(found);
    }

    /// <returns>What the name "tasks.SERVICE" leads to in one of the service's networks.</returns>
    public IReadOnlyList<string> AddressesOf(string service, string network)
    {
        int? at = _services
            .Find(s => s.Spec!.Name == service)
            ?.Spec!.TaskTemplate!.Networks!.ToList()
            .FindIndex(n => Objects.NetworkId(n.Target) == Objects.NetworkId(network));
        return at is >= 0 and var index ? [.. Reached(service).Select(t => t.NetworksAttachments![index].Addresses![0].Split('/')[0])] : [];
    }

    public IList<TaskResponse> ListTasks(TasksListParameters parameters)
    {
        lock (_lock)
        {
            // Swarm starts what failed anew.
            _tasks.Reconcile(_services);
            BeforeList();
            return _tasks.List(parameters, name => Find(name).ID!);
        }
    }

    /// <summary>What a service's containers have written, each line after its time.</summary>
    public void Log(string service, string text)
    {
        lock (_lock)
            _tasks.Log(Find(service), text);
    }

    public MultiplexedStream Logs(string service, bool follow)
    {
        lock (_lock)
            return LogsAreAway() ? InMemoryTasks.NoLogs(follow) : _tasks.TaskLogs(service) ?? _tasks.Logs(Find(service));
    }

    /// <returns>The tasks of a service that run on nodes that are up.</returns>
    public List<TaskResponse> Reached(string service)
    {
        lock (_lock)
        {
            _tasks.BecomeHealthy();
            HashSet<string> up = [.. _nodes.Where(InMemoryTasks.IsReady).Select(static n => n.ID)];
            return _services.Find(s => s.Spec!.Name == service) is { } found
                ? [.. _tasks.Running(found).Where(t => up.Contains(t.NodeID ?? ""))]
                : [];
        }
    }
}
