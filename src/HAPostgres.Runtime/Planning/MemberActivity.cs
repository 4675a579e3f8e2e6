using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Probes;

namespace HAPostgres.Runtime.Planning;

/// <summary>What runs on a member, as read by postgres/activity.py with a connection that is reserved for superusers.</summary>
internal sealed record MemberActivity
{
    public bool Primary { get; init; }

    public IReadOnlyList<ConnectionUse> Connections { get; init; } = [];

    public IReadOnlyList<ClientGroup> Clients { get; init; } = [];

    /// <summary>Only the queues that do not advance.</summary>
    public IReadOnlyList<LockQueue> Queues { get; init; } = [];

    /// <summary>Logins to the catalog's database then wait too.</summary>
    public bool HasLockedCatalog => Queues.Any(static q => q.Relation?.StartsWith("pg_catalog.", StringComparison.Ordinal) == true);

    /// <summary>The largest first.</summary>
    public IReadOnlyList<TemporaryFiles> Temporary { get; init; } = [];

    public IReadOnlyList<SlotState> Slots { get; init; } = [];

    /// <summary>The declared logical slots that have been invalidated or no longer exist. Only a primary lists them.</summary>
    public IReadOnlyList<string> LostSlots { get; init; } = [];

    public CrashTraces Recovery { get; init; } = new(default, null, null, null);

    /// <summary>It is read only if <see cref="Recovery"/> suggests a crash. The value is null if the log has none.</summary>
    [JsonIgnore]
    public Observation<CrashLog?> Log { get; private set; } = Observation.NotYet<CrashLog?>();

    public static async Task<Readings<MemberActivity>> ReadAsync(CommandContext context, ClusterState state, CancellationToken cancel)
    {
        var read = (await InternalJob.AsSuperuser(context).RunAsync(new Request(), cancel, static r => r.Errors.Count == 0)).Value;
        foreach (DeployedMember member in state.Active(state.Running(context.Topology)))
        {
            TaskResponse? task = state.TasksOf(member.Service).FirstOrDefault(static t => t.Status?.State == TaskState.Running);
            if (task is not null && read.Values.GetValueOrDefault(member.Name) is { } found && found.Recovery.SuggestCrash(task))
                read.Values[member.Name] = found.With(await CrashLog.ReadAsync(context.Swarm, task, cancel));
        }
        return read;
    }

    public MemberActivity With(Observation<CrashLog?> log) => this with { Log = log };

    [AgentJob("activity", "postgres.activity.read", Reads = true)]
    internal sealed record Request : IAgentRequest<Readings<MemberActivity>>;
}

/// <summary>How many client connections count toward one of PostgreSQL's connection limits.</summary>
/// <param name="Scope">"server", "role" or "database".</param>
/// <param name="Reserved">The part of the limit that ordinary roles cannot use.</param>
internal sealed record ConnectionUse(string Scope, string Name, int Used, int Limit, int Reserved)
{
    public bool IsFull => Used >= Limit - Reserved;
}

/// <param name="Address">A pooler's or a proxy's. It is empty for a Unix socket.</param>
/// <param name="State">As in pg_stat_activity, or "waiting for a lock".</param>
internal sealed record ClientGroup(string Role, long RoleOid, string Database, long DatabaseOid, string Address, string State, int Count)
{
    public bool WaitsForLock => State == "waiting for a lock";
}

/// <summary>A server process or a prepared transaction.</summary>
/// <param name="State">A client's state, or the type of another process.</param>
/// <param name="Statement">The running or last statement, up to its first string constant.</param>
/// <param name="Prepared">The identifier of a prepared transaction, which has no process.</param>
internal sealed record Backend(
    string Member,
    long Pid,
    string? Role,
    string? Database,
    string State,
    double? TransactionSeconds,
    string Statement,
    string? Prepared = null
)
{
    public bool IsReplay => State == "startup";
}

/// <param name="Holders">They wait for no lock themselves. The oldest is first. For a replica's queue, they can be on the leader.</param>
/// <param name="Head">The session that has waited longest for the first holder.</param>
/// <param name="HeadIsDdl">Whether it requests a table lock that makes later statements wait too.</param>
/// <param name="Relation">Null if the lock is not on a relation, or if its name could not be read.</param>
/// <param name="BlocksTable">Whether a query or a row change waits for a whole table.</param>
internal sealed record LockQueue(
    IReadOnlyList<Backend> Holders,
    Backend Head,
    bool HeadIsDdl,
    string? Relation,
    int Waiters,
    bool BlocksTable,
    double LongestWaitSeconds
);

/// <param name="Bytes">In the data directory, including the files of parallel workers.</param>
internal sealed record TemporaryFiles(Backend Session, long Bytes);

/// <param name="RetainedBytes">WAL that the slot keeps.</param>
/// <param name="Synced">Whether PostgreSQL copies the slot from the primary.</param>
internal sealed record SlotState(string Name, bool Active, long RetainedBytes, bool Synced = false);
