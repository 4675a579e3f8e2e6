using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>
/// All that a command works with: the compiled cluster, its rendered files and secrets, a manager of the swarm, and a reporter.
/// </summary>
internal sealed record CommandContext(
    ClusterTopology Topology,
    ArtifactsDirectory Artifacts,
    SecretsDirectory Secrets,
    SwarmClient Swarm,
    Reporter Report,
    RunOptions Options
) : IDisposable
{
    private ClusterObserver? _observer;
    private PortForward? _ports;
    private LocalRead? _local;
    private ClusterTopology? _revised;

    /// <summary>The topology as the manifest describes it.</summary>
    public ClusterTopology Compiled { get; private init; } = Topology;

    /// <summary>The topology of the command's manifest, also in a context that <see cref="With"/> has made for another topology.</summary>
    public ClusterTopology Manifest { get; private init; } = Topology;

    /// <summary><see cref="Compiled"/> with the <see cref="ImageRevisions"/> that are in use.</summary>
    public ClusterTopology Topology
    {
        get => _revised ?? Compiled;
        init => (Compiled, _revised) = (value, null);
    }

    /// <summary>Null if this context does not build or copy images, as in the status service.</summary>
    public ImageEngines? Engines { get; init; }

    /// <summary>The images that earlier steps of the plan will distribute.</summary>
    public IReadOnlyList<string> PlannedImages { get; set; } = [];

    /// <summary>The kinds of the repair steps that preceded the current command.</summary>
    public IReadOnlyList<string> Repairs { get; set; } = [];

    /// <summary>Identifies the interrupted sessions and the losses that the operator has confirmed.</summary>
    public HashSet<string> ConfirmedWork { get; private init; } = [];

    public SwarmJobRunner Jobs { get; private init; } = new(Swarm, Topology.Name);

    /// <summary>
    /// What one-shot services log in with. Their scripts know the files of this version: an earlier topology, to which a rollback returns,
    /// may have others, or none of that name.
    /// </summary>
    public IReadOnlyList<SecretFile> Credentials { get; private init; } = [.. Topology.Secrets];

    /// <summary>What all waits for the cluster go by.</summary>
    public TimeProvider Clock => Swarm.Clock;

    /// <summary>Turns a <see cref="ScaledLimit"/> into a duration.</summary>
    public ScaledLimit.Scale Scale => Swarm.Scale.WithServicesOf(Compiled);

    /// <summary>Unique to this run of the program: marks its lock and its one-shot services.</summary>
    public string RunId => Jobs.Owner;

    /// <summary>One for all commands of the session: it remembers which ports this machine does not reach.</summary>
    /// <exception cref="DeployException">What it logs in with is missing on this machine.</exception>
    public ClusterObserver Observer => _observer ??= new ClusterObserver(this);

    /// <summary>How this machine reaches the ports that clients use.</summary>
    public PortForward Ports => LazyInitializer.EnsureInitialized(ref _ports, () => new PortForward(this));

    public LocalRead Local => LazyInitializer.EnsureInitialized(ref _local, () => new LocalRead(this));

    public void UseRevisions(IReadOnlyList<string> images) => _revised = images.Count == 0 ? null : ImageRevisions.Apply(Compiled, images);

    public EnvFile ReadEnv() => Secrets.ReadEnv();

    /// <summary>The ready nodes that are labeled for a global service, such as "haproxy".</summary>
    public async Task<IReadOnlyList<SwarmNode>> ReadyNodesAsync(string service, CancellationToken cancel) =>
        [.. (await Swarm.NodesAsync(cancel)).Where(n => n.Ready && n.Label(Topology.LabelPrefix + service) == "true")];

    /// <summary>The same run of the program, for the cluster as another topology has it.</summary>
    public CommandContext With(ClusterTopology topology) =>
        new(topology, Artifacts, Secrets, Swarm, Report, Options)
        {
            Jobs = Jobs,
            Manifest = Manifest,
            ConfirmedWork = ConfirmedWork,
            Credentials = [.. Credentials, .. topology.Secrets],
        };

    /// <summary>Makes the observer use the passwords and the CA that the secrets directory has now.</summary>
    public void ReloadSecrets()
    {
        _observer?.Dispose();
        _observer = null;
    }

    public void Dispose()
    {
        _observer?.Dispose();
        _ports?.Dispose();
        _local?.Dispose();
    }
}
