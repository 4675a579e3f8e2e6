using System.Collections.Concurrent;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Containers;

/// <summary>An in-memory swarm stores the objects and places the tasks. Their states and logs come from real containers.</summary>
internal sealed class ContainerSwarm : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, TaskContainer> _containers = [];
    private readonly Dictionary<string, Bridge> _bridges = [];
    private readonly Sandbox _sandbox;
    private readonly InMemorySwarm _manager;

    public ContainerSwarm(Sandbox sandbox, string[] hosts)
    {
        _sandbox = sandbox;
        _manager = InMemorySwarm.With(TimeProvider.System, hosts);
        _manager.KeepsJobCode = true;
        _manager.RunJob = static _ => new("");
        _manager.AfterChange = (_, _) => Reconcile();
        object api = Interceptor.Wrap(typeof(IDockerClient), () => InMemoryEngine.Of<IDockerClient>(_manager), Handle);
        Client = new((IDockerClient)api, "containers", TimeProvider.System);
    }

    public SwarmClient Client { get; }

    /// <summary>Oldest first, including those that have exited.</summary>
    public IEnumerable<TaskContainer> Containers => _containers.Values.OrderBy(static c => c.Assignment.CreatedAt);

    public TaskContainer Newest(string service) =>
        Containers.Last(c =>
            service == c.Definition.Service || service == c.Assignment.ServiceID || service == ServiceLog.SourceOf(c.Assignment)
        );

    public async ValueTask DisposeAsync()
    {
        foreach (TaskContainer container in Containers)
            container.Abandon();
        // The sandbox cannot remove a container that is still being created.
        while (Containers.Any(static c => c.Status.State == TaskState.Preparing && !c.Completion.IsCompleted))
            await Task.Delay(TimeSpan.FromSeconds(1));
        foreach (Bridge bridge in _bridges.Values)
            bridge.Dispose();
    }

    private object? Handle(string method, object?[] arguments, Func<object?> proceed)
    {
        if (Containers.FirstOrDefault(static c => c.Completion.IsFaulted) is { } broken)
            throw new InvalidOperationException($"Could not run {broken.Name}.", broken.Completion.Exception);
        if (method == nameof(ISystemOperations.GetSystemInfoAsync))
            return Task.FromResult(
                new SystemInfoResponse
                {
                    Swarm = new()
                    {
                        LocalNodeState = "active",
                        ControlAvailable = true,
                        Cluster = new() { ID = $"swarm{_sandbox.Id}" },
                    },
                }
            );
        if (method == nameof(ISwarmOperations.GetServiceLogsAsync))
        {
            var requested = (ServiceLogsParameters)arguments[2]!;
            ContainerLogsParameters logs = new()
            {
                ShowStdout = true,
                ShowStderr = true,
                Tail = requested.Tail,
                Timestamps = requested.Timestamps,
            };
            return _sandbox.Engine.Containers.GetContainerLogsAsync(Newest((string)arguments[0]!).Name, logs, CancellationToken.None);
        }
        lock (_lock)
        {
            object? response = proceed();
            if (response is Task<IList<TaskResponse>> { IsCompletedSuccessfully: true } tasks)
                tasks.Result.ToList().ForEach(SetStatus);
            else if (response is Task<IList<SwarmService>> { IsCompletedSuccessfully: true } services)
                services.Result.ToList().ForEach(SetStatus);
            else if (response is Task<SwarmService> { IsCompletedSuccessfully: true } service)
                SetStatus(service.Result);
            return response;
        }
    }

    private void SetStatus(TaskResponse task)
    {
        if (!_containers.TryGetValue(task.ID, out TaskContainer? container))
            return;
        task.Status = container.Status;
        if (container.Definition.EchoAddress is { } address)
            task.NetworksAttachments![0].Addresses = [$"{address}/24"];
    }

    private void SetStatus(SwarmService service)
    {
        List<TaskContainer> live = [.. Containers.Where(c => c.Assignment.ServiceID == service.ID && !c.Completion.IsCompleted)];
        int running = live.Count(static c => c.Status.State == TaskState.Running);
        service.ServiceStatus!.RunningTasks = (ulong)running;
        service.UpdateStatus?.State = running == live.Count ? "completed" : "updating";
    }

    private void Reconcile()
    {
        // The in-memory swarm marks a job as complete when it places it.
        var wanted = _manager
            .ListTasks(new())
            .Where(static t => t.Status!.State is TaskState.Running or TaskState.Complete)
            .ToDictionary(static t => t.ID);
        foreach (string id in _containers.Keys.Except(wanted.Keys))
            _containers[id].Stop();
        foreach (string id in wanted.Keys.Except(_containers.Keys))
            _containers[id] = Start(wanted[id]);
    }

    private TaskContainer Start(TaskResponse task)
    {
        ServiceSpec service = _manager.Inspect(task.ServiceID!).Spec!;
        IEnumerable<Bridge> bridges =
            from attachment in service.TaskTemplate!.Networks ?? []
            join network in _manager.Objects.ListNetworks(null) on _manager.Objects.NetworkId(attachment.Target) equals network.ID
            where network.Driver == "overlay"
            select _bridges[network.ID] = _bridges.GetValueOrDefault(network.ID) ?? new(_sandbox, _bridges.Count, network.Internal);
        ContainerDefinition definition = new(_sandbox, service, _manager.InspectNode(task.NodeID!), [.. bridges], _manager.Objects);
        var replaced = Containers.Where(c => c.Assignment.ServiceID == task.ServiceID && c.Assignment.NodeID == task.NodeID);
        return new(_sandbox, task, definition, Task.WhenAll(replaced.Select(static c => c.Completion)));
    }
}
