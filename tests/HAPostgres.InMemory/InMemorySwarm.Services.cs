using System.Net;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;
using static HAPostgres.InMemory.EngineRefusals;
using ObjectVersion = Docker.DotNet.Models.Version;

namespace HAPostgres.InMemory;

/// <summary>The specifications of the services.</summary>
internal sealed partial class InMemorySwarm
{
    private readonly List<SwarmService> _services = [];

    /// <summary>The engine creates services when this has ended, whether or not the caller still waits.</summary>
    public Task Creation { get; set; } = Task.CompletedTask;

    public IReadOnlyList<SwarmService> Services
    {
        get
        {
            lock (_lock)
                return [.. _services];
        }
    }

    /// <summary>Whether jobs are stored with their code, because real containers run them.</summary>
    public bool KeepsJobCode { get; set; }

    /// <summary>Somebody else updates a service without changing it: it has another version.</summary>
    public void Touch(string service)
    {
        lock (_lock)
            Find(service).Version = Next();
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

    private SwarmService Find(string name) =>
        _services.Find(s => s.ID == name || s.Spec!.Name == name) ?? throw NotFound($"service {name} not found");

    private string NameOf(string id) => _services.Find(s => s.ID == id)?.Spec!.Name ?? id;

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
}
