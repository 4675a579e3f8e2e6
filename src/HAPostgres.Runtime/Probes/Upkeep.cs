using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Probes;

/// <summary>The swarm's settings, and what earlier commands have left behind.</summary>
internal sealed record Upkeep(TimeSpan? Heartbeat = null, long? TaskHistory = null)
{
    public IReadOnlyList<OutdatedMount> OutdatedMounts { get; init; } = [];

    /// <summary>Jobs that no running command waits for.</summary>
    public IReadOnlyList<string> Leftovers { get; init; } = [];

    /// <summary>Files that other users of this machine can read.</summary>
    public IReadOnlyList<(string Path, string Mode)> ExposedSecrets { get; init; } = [];

    public IReadOnlyList<OpenPort> OpenPorts { get; init; } = [];

    /// <summary>Call this after a job has run, because the age of leftovers is measured with the swarm's clock.</summary>
    /// <param name="scanned">The nodes whose ports this machine must not reach.</param>
    public static async Task<Upkeep> ReadAsync(CommandContext context, IReadOnlyList<SwarmNode> scanned, CancellationToken cancel) =>
        new(await context.Swarm.HeartbeatAsync(cancel), await context.Swarm.TaskHistoryAsync(cancel))
        {
            OutdatedMounts = await OutdatedMount.FindAsync(context.Swarm, context.Topology.Name, context.Topology.Secrets, cancel),
            ExposedSecrets = SecretsUpkeep.Exposed(context.Secrets.FullPath),
            OpenPorts = await SwarmPorts.LookAsync(context.Swarm.Transport, scanned, context.Topology.Etcd.HostPort, cancel),
            Leftovers = await context.Jobs.LeftoversAsync(deadOwner: null, cancel),
        };
}
