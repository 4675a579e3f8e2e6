using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;
using HAPostgres.Runtime.Workflows.Restore;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>The jobs of hapg_agent/database.</summary>
internal sealed class DatabaseJobs(CommandContext context)
{
    /// <summary>The name of the copy until it is complete, and of the role that loads it.</summary>
    public const string Staging = "hapostgres_restore";

    /// <summary>The bytes that must stay free on a member's disk.</summary>
    public const long Reserve = 512 << 20;

    public const string Mount = "/mnt";

    private const string Home = "/var/lib/postgresql";

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(10);

    public async Task<LiveDatabase[]> ListAsync(CancellationToken cancel) =>
        (await InternalJob.AsSuperuser(context).RunAsync(new ListDatabases(), cancel, static _ => true)).Need(
            "The databases could not be listed",
            "Run 'status' to check that the cluster has a leader."
        );

    public Task<AgentResult<T>> OnLeaderAsync<T>(IAgentRequest<T> request, CancellationToken cancel) =>
        new InternalJob(context)
        {
            Secrets = InternalJob.Superuser,
            Settings = new() { Limit = s_limit },
        }.RunAsync(request, cancel);

    public void Warn(Dictionary<string, string> warnings)
    {
        foreach ((string subject, string text) in warnings)
            context.Report.Warn(subject, text);
    }

    /// <summary>Runs a job without a network that has the member's directory at <see cref="Mount"/>.</summary>
    public async Task<AgentResult<T>> OnDiskAsync<T>(string member, IAgentRequest<T> request, CancellationToken cancel) =>
        await new AgentClient(context).RunAsync(request, await JobAsync(member, cancel), cancel);

    /// <summary>Runs a job that can also reach the repositories and the leader.</summary>
    public async Task<AgentResult<T>> OnMemberAsync<T>(string member, IAgentRequest<T> request, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        ContainerSpec container = await BackupProbe.ContainerAsync(context, member, cancel);
        string[] secrets = [.. InternalJob.Superuser, "backup-client.crt", "backup-client.key"];
        SwarmJob job = await JobAsync(member, cancel) with
        {
            Environment = new Dictionary<string, string> { ["PGBACKREST_STANZA"] = BackupProbe.Stated(topology).Stanza },
            Configs = [.. container.Configs ?? []],
            Secrets = InternalJob.References(context.Credentials, secrets, await SwarmSecrets.ReadAsync(context.Swarm, cancel)),
            Networks = [$"{topology.Name}_{topology.Networks.Internal}"],
            Limit = request.Reads ? s_limit : MemberData.Limit,
            Progress = line => context.Report.Line("progress", line),
        };
        return await new AgentClient(context).RunAsync(request, job, cancel);
    }

    /// <summary>The WAL contains the paths of tablespaces. They must not lead to the running member's files.</summary>
    private async Task<SwarmJob> JobAsync(string member, CancellationToken cancel)
    {
        SwarmJob job = await new MemberData(context).JobAsync(member, cancel);
        var home = job.Mounts.Single(static m => m.Target == Home);
        return job with
        {
            Mounts =
            [
                new()
                {
                    Type = home.Type,
                    Source = home.Source,
                    Target = Mount,
                },
                new() { Type = "volume", Target = Home },
            ],
            Secrets = [],
            Limit = s_limit,
        };
    }

    [AgentJob("databases", "database.live.read", Reads = true)]
    internal sealed record ListDatabases : IAgentRequest<LiveDatabase[]>;

    [AgentJob("db-select", "database.selection.select", Reads = true)]
    internal sealed record SelectBackup(string Database, string Kind, string Target, string Backup, List<string> Corrupt)
        : IAgentRequest<Selected>;

    internal sealed record Selected(Recovery.Selection Selection, BackupContents? Contents);

    [AgentJob("db-recover", "database.recovery.recover")]
    internal sealed record Recover(string Id, string Database, Recovery.Route Route, long[] Included, long[] Omitted, long Reserve)
        : IAgentRequest<Recovered>;

    internal sealed record Recovered(string? LastTransaction, long Size, string[] Warnings);

    [AgentJob("db-load", "database.loading.load")]
    internal sealed record Load(long Reserve, string Database, DeclaredChange[] Revocations) : IAgentRequest<Loaded>;

    /// <param name="Unwatched">The error for each member whose free space was unknown at some time.</param>
    internal sealed record Loaded(long Oid, int Tables, long Rows, Difference[] Differences, Dictionary<string, string> Unwatched);

    [AgentJob("db-publish", "database.publication.publish")]
    internal sealed record Publish(long Copy, string Name, long? Replaced, string PreviousName) : IAgentRequest<Dictionary<string, string>>;

    [AgentJob("db-clean", "database.workspace.remove")]
    internal sealed record RemoveWorkspace : IAgentRequest<Done>;

    [AgentJob("db-drop", "database.live.drop")]
    internal sealed record Drop(Dictionary<string, long> Databases, bool Staging) : IAgentRequest<Dictionary<string, string>>;
}

/// <param name="Attached">Its replication slots, subscriptions and scheduled jobs, which a copy does not have.</param>
internal sealed record LiveDatabase(long Oid, string Name, string[] Attached);

/// <param name="Included">The OIDs of the databases whose files are restored.</param>
/// <param name="Size">The bytes of the database; null if it is neither in the backup nor in the cluster.</param>
/// <param name="PrivateSize">The estimated bytes of the private copy, with its WAL.</param>
internal sealed record BackupContents(long[] Included, long[] Omitted, long? Size, long PrivateSize);
