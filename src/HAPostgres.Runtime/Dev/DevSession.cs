using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Dev;

/// <summary>A development cluster's engine and its files on this machine. The cluster need not exist.</summary>
/// <param name="Source">The manifest's topology.</param>
internal sealed record DevSession(ClusterTopology Source, DevEngine Engine, RunOptions Options, Reporter Report) : IDisposable
{
    /// <summary>A cluster name cannot start with a dot, so this is no cluster's secrets directory.</summary>
    public static string Root => Path.Combine(SecretsDirectory.Home(Environment.GetEnvironmentVariable), "hapostgres", ".dev");

    /// <summary>The development topology with its default ports.</summary>
    public ClusterTopology Default { get; } = DevTopology.Of(Source, DevTopology.DefaultPort(Source.Name));

    public string Name => Default.Name;

    /// <summary>Each engine has its own cluster, and therefore its own passwords.</summary>
    public string Directory => Path.Combine(Root, $"{Name}-{DevTopology.ShortHash(Engine.Id)}");

    public ArtifactsDirectory Artifacts => new(Path.Combine(Directory, "artifacts"));

    /// <summary>Ignores the environment, in which a pipeline provides production secrets.</summary>
    public SecretsDirectory Secrets =>
        SecretsDirectory.Find(Path.Combine(Directory, "secrets"), Name, Artifacts.FullPath, static _ => null);

    public static async Task<DevSession> OpenAsync(ClusterTopology source, RunOptions options, Reporter report, CancellationToken cancel) =>
        options is { Secrets: null, Artifacts: null, Map.Count: 0 }
            ? new(source, await DevEngine.ConnectAsync(options.Host, options.ScaleFor(source), cancel), options, report)
            : throw DeployException.BadUsage(
                "A development cluster has its own secrets, artifacts and host.",
                "Omit --secrets, --artifacts and --map."
            );

    public CommandContext Context(ClusterTopology topology) =>
        new(topology, Artifacts, Secrets, Engine.Swarm, Report, Options)
        {
            Engines = new(new LocalPrograms(Engine.Swarm.Scale), Engine.Swarm.Endpoint, Engine.Swarm.NodeId, Engine.Swarm.Scale),
        };

    /// <summary>The topology of the last <c>dev up</c>, or null if this user has not run it.</summary>
    public ClusterTopology? ReadTopology()
    {
        try
        {
            return File.Exists(Secrets.EnvPath) ? Artifacts.ReadTopology() : null;
        }
        catch (DeployException e)
        {
            throw new DeployException(e.ExitCode, e.Message, DevUp.StartOver, e);
        }
    }

    /// <summary>
    /// Whether the swarm objects with the cluster's name are those of <c>dev up</c>. It labels the node first, and <c>dev down</c> removes
    /// the labels last.
    /// </summary>
    public async Task<bool> OwnsNameAsync(CancellationToken cancel) =>
        Engine.HasSwarm && (await Engine.Swarm.NodesAsync(cancel)).Any(n => NodeLabels.IsHost(Default, DevTopology.Host, n));

    /// <summary>The volumes with the members' data. They outlive the swarm.</summary>
    public async Task<string[]> DataVolumesAsync(CancellationToken cancel) =>
        [.. (await VolumesAsync(cancel)).Where(static v => v.EndsWith(ServiceNames.DevelopmentVolume(""), StringComparison.Ordinal))];

    public async Task<IEnumerable<string>> VolumesAsync(CancellationToken cancel) =>
        ((await Engine.Swarm.Api.Volumes.ListAsync(new() { Filters = Filters.Stack(Name) }, cancel)).Volumes ?? []).Select(static v =>
            v.Name
        );

    public void Dispose() => Engine.Swarm.Dispose();
}
