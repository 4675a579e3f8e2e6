using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <param name="Deployed">The topology before the upgrade. It has the same members, and its poolers run throughout.</param>
internal sealed record UpgradeState(UpgradeRecord Record, ClusterTopology Deployed, DesiredState Old, DesiredState New)
{
    /// <summary>The state in etcd before the first step of this run.</summary>
    public UpgradeProgress Progress { get; init; } = new();

    /// <summary>What the upgrade does not preserve.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The members that are relinked.</summary>
    public string[] Replicas => [.. Deployed.Patroni.Members.Select(static m => m.Name).Except([Record.Leader, Record.Kept])];

    public string[] Members => [Record.Kept, .. Replicas, Record.Leader];

    /// <summary>Stopping and starting the members adds a fixed time to that of pg_upgrade.</summary>
    public TimeSpan ExpectedPause => TimeSpan.FromSeconds(Math.Ceiling(Record.TrialSeconds) + 15);

    public UpgradeState At(UpgradeStage stage) => this with { Record = Record with { Stage = stage } };

    public static async Task<UpgradeState> ReadAsync(CommandContext context, UnfinishedOperation unfinished, CancellationToken cancel)
    {
        var record = UpgradeRecord.Of(unfinished);
        DesiredState old = (await new DeploymentHistory(context).ListAsync(cancel)).FirstOrDefault(r => r.Number == record.Previous)?.State
            ?? throw DeployException.Failed(
                $"The upgrade cannot continue, because the Swarm config of deployment record {record.Previous} was deleted.",
                "Restore the config from a backup of the swarm."
            );
        ClusterTopology deployed = DeployedTopologies.Of(old, context.Topology, await context.Swarm.Api.Configs.ListConfigsAsync(cancel));
        UpgradeState state = new(record, deployed, old, DesiredState.FromRecord(record.Target));
        return state with { Progress = await new UpgradeJobs(context, state).RunAsync<UpgradeProgress>("state", null, cancel) };
    }
}

/// <summary>The state that store.py keeps in etcd.</summary>
/// <param name="Paused">When clients were paused, in Unix seconds.</param>
/// <param name="Segment">The first WAL segment of the new version; null if that version has never been able to accept a write.</param>
internal sealed record UpgradeProgress(string Phase = "prepared", double Paused = 0, string? Segment = null)
{
    public bool WasCommitted => Segment is not null;
}
