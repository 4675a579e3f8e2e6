using System.Text.Json;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;
using ObjectVersion = Docker.DotNet.Models.Version;

namespace HAPostgres.InMemory;

/// <summary>
/// A swarm with the engine's rules for names, versions, objects in use and placement. What a container would do is told by
/// <see cref="RunJob"/>, <see cref="FailureOf"/> and <see cref="StartTime"/>. The tests of the lab hold the real engine against the same
/// rules.
/// </summary>
internal sealed partial class InMemorySwarm
{
    private readonly Lock _lock = new();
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

    /// <summary>Called with the name of a call and its object before the call changes something; may throw in the engine's place.</summary>
    public Action<string, string> BeforeChange { get; set; } = static (_, _) => { };

    /// <summary>Called with the name of each request, including reads; may throw in the engine's place.</summary>
    public Action<string> BeforeRequest { get; set; } = static _ => { };

    /// <summary>Called as <see cref="BeforeChange"/>, once the swarm has changed.</summary>
    public Action<string, string> AfterChange { get; set; } = static (_, _) => { };

    /// <summary>Called before services or tasks are listed, so that containers can exit.</summary>
    public Action BeforeList { get; set; } = static () => { };

    /// <summary>If set, clients connect to the first node and can run scripts in its containers.</summary>
    public InMemoryExec? Exec { get; set; }

    /// <summary>The state of the connected engine in its swarm.</summary>
    public Info Membership { get; set; } = new() { LocalNodeState = "active", ControlAvailable = true };

    /// <summary>Image IDs by name, as the manager's own engine reports them.</summary>
    public Dictionary<string, string> ImagesOfManager { get; } = [];

    /// <summary>0 represents the default port.</summary>
    public uint DataPathPort { get; set; }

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

    /// <summary>Every change has a time of its own.</summary>
    public DateTime Now() => _clock.GetUtcNow().UtcDateTime + TimeSpan.FromTicks((long)_version);

    private ObjectVersion Next() => new() { Index = ++_version };

    public string NewId(string kind) => $"{kind}{++_ids:0000}";

    public static T Copy<T>(T value) => JsonSerializer.Deserialize<T>(JsonSerializer.SerializeToUtf8Bytes(value))!;
}
