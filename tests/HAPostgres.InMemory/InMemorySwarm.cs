using System.Net;
using System.Text.Json;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;
using static HAPostgres.InMemory.EngineRefusals;
using ObjectVersion = Docker.DotNet.Models.Version;

namespace HAPostgres.InMemory;

/// <summary>
/// A swarm with the engine's rules for names, versions, objects in use and placement. What a container would do is told by
/// <see cref="RunJob"/>, <see cref="FailureOf"/> and <see cref="StartTime"/>. The tests of the lab hold the real engine against the same
/// rules.
/// </summary>
internal sealed class InMemorySwarm
{
    private readonly Lock _lock = new();
    private readonly List<SwarmService> _services = [];
    private readonly List<NodeListResponse> _nodes = [];
    private readonly InMemoryTasks _tasks;
    private readonly TimeProvider _clock;
    private ulong _version;
    private int _ids;

    public InMemorySwarm(TimeProvider clock)
    {
        _clock = clock;
        _tasks = new InMemoryTasks(this);
        Objects = new InMemoryObjects(this);
    }

    /// <summary>Its configs, secrets and networks.</summary>
    public InMemoryObjects Objects { get; }

    /// <summary>The engine creates services when this has ended, whether or not the caller still waits.</summary>
    public Task Creation { get; set; } = Task.CompletedTask;

    /// <summary>Called with the name of a call and its object before the call changes something; may throw in the engine's place.</summary>
    public Action<string, string> BeforeChange { get; set; } = static (_, _) => { };

    /// <summary>Called with the name of each request, including reads; may throw in the engine's place.</summary>
    public Action<string> BeforeRequest { get; set; } = static _ => { };

    /// <summary>Called as <see cref="BeforeChange"/>, once the swarm has changed.</summary>
    public Action<string, string> AfterChange { get; set; } = static (_, _) => { };

    /// <summary>Called before services or tasks are listed, so that containers can exit.</summary>
    public Action BeforeList { get; set; } = static () => { };

    /// <summary>Runs the script of a one-shot service.</summary>
    public Func<JobRequest, JobAnswer> RunJob { get; set; } = static job => throw new NotSupportedException(job.Purpose);

    /// <summary>If set, clients connect to the first node and can run scripts in its containers.</summary>
    public InMemoryExec? Exec { get; set; }

    /// <summary>Why a container of a service does not start on a node; null where it does.</summary>
    public Func<ServiceSpec, NodeListResponse, string?> FailureOf { get; set; } = static (_, _) => null;

    /// <summary>The state of the connected engine in its swarm.</summary>
    public Info Membership { get; set; } = new() { LocalNodeState = "active", ControlAvailable = true };

    /// <summary>Image IDs by name, as the manager's own engine reports them.</summary>
    public Dictionary<string, string> ImagesOfManager { get; } = [];

    /// <summary>From the placement of a task to the first health check that passes; one-shot services take no time.</summary>
    public TimeSpan StartTime { get; set; }

    /// <summary>The tasks of these services do not become healthy before the given times.</summary>
    public Dictionary<string, DateTime> HeldUntil { get; } = [];

    /// <summary>Whether the manager lists its nodes, with which every look begins.</summary>
    public bool ManagerAnswers { get; set; } = true;

    /// <summary>How long a container runs on after it was told to stop.</summary>
    public TimeSpan StopTime { get; set; }

    /// <summary>0 represents the default port.</summary>
    public uint DataPathPort { get; set; }

    public IReadOnlyList<SwarmService> Services
    {
        get
        {
            lock (_lock)
                return [.. _services];
        }
    }

    public IReadOnlyList<NodeListResponse> Nodes => [.. _nodes];

    /// <summary>All objects by kind and name, for a comparison of two swarms.</summary>
    public IEnumerable<string> Names =>
        _services.Select(static s => $"service {s.Spec!.Name}").Concat(Objects.Names).Order(StringComparer.Ordinal);

    public static InMemorySwarm With(TimeProvider clock, params string[] hosts)
    {
        InMemorySwarm swarm = new(clock);
        foreach (string host in hosts)
            swarm.Join(host);
        swarm.Objects.AddNetworksOfTheEngine();
        return swarm;
    }

    /// <summary>A client of a manager. It opens no socket and does not use the registry credentials of the current user.</summary>
    public SwarmClient Connect() =>
        new(InMemoryEngine.Of<IDockerClient>(this), "memory", _clock)
        {
            Transport = new ClosedPorts(),
            ConfigDirectory = "/nonexistent",
            NodeId = Exec is null ? null : _nodes[0].ID,
        };

    /// <summary>A node whose published ports answer nobody on this machine.</summary>
    public void Join(string host) =>
        _nodes.Add(
            new NodeListResponse
            {
                ID = NewId("node"),
                Version = Next(),
                Spec = new NodeUpdateParameters
                {
                    Name = "",
                    Role = "manager",
                    Availability = "active",
                    Labels = new Dictionary<string, string>(),
                },
                Description = new NodeDescription
                {
                    Hostname = host,
                    Platform = new() { OS = "linux", Architecture = "aarch64" },
                    Engine = new EngineDescription { EngineVersion = "28.5.2" },
                    // The size that is assumed for a host without "memory" and "cpus".
                    Resources = new SwarmResources { NanoCPUs = 2_000_000_000, MemoryBytes = 4L << 30 },
                },
                Status = new NodeStatus { State = "ready", Addr = $"127.77.0.{_nodes.Count + 1}" },
                ManagerStatus = new ManagerStatus { Leader = _nodes.Count == 0, Reachability = "reachable" },
            }
        );

    public void RemoveNode(string host) => _nodes.RemoveAll(n => n.Description!.Hostname == host);

    /// <summary>A node that the managers no longer hear of, or hear of again.</summary>
    public void SetState(string host, string state)
    {
        lock (_lock)
        {
            NodeListResponse node = _nodes.Single(n => n.Description!.Hostname == host);
            node.Status!.State = state;
            if (InMemoryTasks.IsReady(node))
                _tasks.Return(node);
            _tasks.Reconcile(_services);
        }
    }

    /// <summary>Somebody else updates a service without changing it: it has another version.</summary>
    public void Touch(string service)
    {
        lock (_lock)
            Find(service).Version = Next();
    }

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

    /// <summary>Whether the manager gets no logs from hosts now.</summary>
    public Func<bool> LogsAreAway { get; set; } = static () => false;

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

    public async Task<ServiceCreateResponse> CreateAsync(ServiceSpec spec, CancellationToken cancel)
    {
        Task<ServiceCreateResponse> created = CreateAsync(spec);
        return await created.WaitAsync(cancel);
    }

    public ServiceUpdateResponse Update(string id, ServiceUpdateParameters update) => Change("update", NameOf(id), () =>
        {
            SwarmService there = Find(id);
            if ((long)there.Version!.Index! != update.Version)
                throw OutOfSequence();
            _services[_services.IndexOf(there)] = new SwarmService
            {
                ID = there.ID,
                Spec = Copy(update.Service!),
                Version = Next(),
                CreatedAt = there.CreatedAt,
                UpdatedAt = Now(),
                UpdateStatus = new UpdateStatus(),
            };
            _tasks.Reconcile([Find(id)]);
            return new ServiceUpdateResponse();
        });

    public void RemoveService(string name) => Change("remove", NameOf(name), () =>
        {
            SwarmService there = Find(name);
            _services.Remove(there);
            _tasks.Forget(there);
            return true;
        });

    /// <summary>As <c>docker stack rm</c>, which also removes the configs, secrets and networks that have the stack's label.</summary>
    public void RemoveStack(string stack)
    {
        foreach (SwarmService service in Services.Where(s => LabelFilters.Match(s.Spec!.Labels, Filters.Stack(stack))))
            RemoveService(service.ID!);
        Objects.RemoveStack(stack);
    }

    public IList<SwarmService> List(ServiceListParameters? parameters)
    {
        lock (_lock)
        {
            BeforeList();
            return [.. _services.Where(s => LabelFilters.Match(s.Spec!.Labels, parameters?.Filters)).Select(Shown)];
        }
    }

    public SwarmService Inspect(string name)
    {
        lock (_lock)
        {
            SwarmService shown = Shown(Find(name));
            shown.Spec = Copy(shown.Spec!);
            return shown;
        }
    }

    public IList<NodeListResponse> ListNodes() =>
        ManagerAnswers ? [.. _nodes.Select(Shown)] : throw new HttpRequestException("Connection refused (memory:2376)");

    public NodeListResponse InspectNode(string id) => Shown(Node(id));

    public void UpdateNode(string id, ulong version, NodeUpdateParameters spec) => Change("label", Node(id).Description!.Hostname!, () =>
        {
            NodeListResponse node = Node(id);
            if (node.Version!.Index != version)
                throw OutOfSequence();
            node.Spec = Copy(spec);
            node.Version = Next();
            _tasks.Reconcile(_services);
            return true;
        });

    private async Task<ServiceCreateResponse> CreateAsync(ServiceSpec spec)
    {
        await Creation;
        return Change("create", spec.Name!, () =>
        {
            if (_services.Any(s => s.Spec!.Name == spec.Name))
                throw Conflict($"service {spec.Name} already exists");
            SwarmService service = new()
            {
                ID = NewId("service"),
                Spec = CopyWithoutAgent(spec),
                Version = Next(),
                CreatedAt = Now(),
                UpdatedAt = Now(),
            };
            // The engine resolves the names of networks, and of nothing else.
            foreach (NetworkAttachmentConfig network in service.Spec.TaskTemplate?.Networks ?? [])
                network.Target = Objects.NetworkId(network.Target)
                    ?? throw Because(HttpStatusCode.InternalServerError, $"network {network.Target} not found");
            _services.Add(service);
            _tasks.Reconcile([service]);
            return new ServiceCreateResponse { ID = service.ID };
        });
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

    /// <summary>Copies the parts that the product or the swarm changes in place.</summary>
    private static NodeListResponse Shown(NodeListResponse node) =>
        new()
        {
            ID = node.ID,
            Version = node.Version,
            Spec = Copy(node.Spec),
            Description = node.Description,
            Status = new NodeStatus { State = node.Status!.State, Addr = node.Status.Addr },
            ManagerStatus = node.ManagerStatus,
        };

    private SwarmService Shown(SwarmService service)
    {
        _tasks.BecomeHealthy();
        return new SwarmService
        {
            ID = service.ID,
            // Those who change it inspect the service first.
            Spec = service.Spec,
            Version = new ObjectVersion { Index = service.Version!.Index },
            CreatedAt = service.CreatedAt,
            UpdatedAt = service.UpdatedAt,
            UpdateStatus = service.UpdateStatus is null
                ? null!
                : new UpdateStatus { State = _tasks.AllRun(service) ? "completed" : "updating" },
            ServiceStatus = new ServiceStatus
            {
                RunningTasks = (ulong)_tasks.Running(service).Count(),
                DesiredTasks = _tasks.Desired(service),
            },
        };
    }

    /// <summary>Carries out a call that changes something.</summary>
    public T Change<T>(string call, string name, Func<T> change)
    {
        BeforeChange(call, name);
        T result;
        lock (_lock)
            result = change();
        AfterChange(call, name);
        return result;
    }

    private SwarmService Find(string name) =>
        _services.Find(s => s.ID == name || s.Spec!.Name == name) ?? throw NotFound($"service {name} not found");

    private string NameOf(string id) => _services.Find(s => s.ID == id)?.Spec!.Name ?? id;

    private NodeListResponse Node(string id) => _nodes.Find(n => n.ID == id) ?? throw NotFound($"node {id} not found");

    /// <summary>Every change has a time of its own.</summary>
    public DateTime Now() => _clock.GetUtcNow().UtcDateTime + TimeSpan.FromTicks((long)_version);

    private ObjectVersion Next() => new() { Index = ++_version };

    public string NewId(string kind) => $"{kind}{++_ids:0000}";

    /// <summary>Whether jobs are stored with their code, because real containers run them.</summary>
    public bool KeepsJobCode { get; set; }

    /// <summary>The agent's code is large, and simulated jobs do not need it.</summary>
    private ServiceSpec CopyWithoutAgent(ServiceSpec spec)
    {
        if (
            KeepsJobCode
            || spec.TaskTemplate?.ContainerSpec is not { Env: { } environment } container
            || spec.Labels?.ContainsKey(StackLabels.SwarmJob) != true
        )
            return Copy(spec);
        container.Env = [.. environment.Where(static e => !e.StartsWith("HAPG_AGENT_", StringComparison.Ordinal))];
        ServiceSpec copy = Copy(spec);
        container.Env = environment;
        return copy;
    }

    public static T Copy<T>(T value) => JsonSerializer.Deserialize<T>(JsonSerializer.SerializeToUtf8Bytes(value))!;
}
