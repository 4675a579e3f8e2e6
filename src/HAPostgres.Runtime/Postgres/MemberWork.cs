using System.Text.Json.Serialization;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using static System.FormattableString;

namespace HAPostgres.Runtime.Postgres;

/// <summary>What runs on a member, as read by postgres/work.py.</summary>
/// <param name="Sessions">Backups, dumps, index builds, transactions older than ten seconds, and sessions that block replay.</param>
internal sealed record MemberWork(WorkSession[] Sessions, bool ReplayPaused = false)
{
    public static async Task<Readings<MemberWork>> ReadAsync(CommandContext context, CancellationToken cancel) =>
        (await InternalJob.AsSuperuser(context).RunAsync(new Request(), cancel, static r => r.Errors.Count == 0)).Value;

    public WorkSession[] Blockers() => [.. Sessions.Where(static s => s.BlocksReplay)];

    [AgentJob("work", "postgres.work.read", Reads = true)]
    internal sealed record Request : IAgentRequest<Readings<MemberWork>>;
}

/// <param name="Database">Null for a base backup.</param>
/// <param name="Started">When the work started, on the member's clock. It distinguishes the transactions of one process.</param>
/// <param name="Seconds">The age of the work.</param>
internal sealed record WorkSession(int Pid, WorkKind Kind, string Role, string? Database, string Started, long Seconds, bool BlocksReplay)
{
    /// <summary>For example, "a dump of role app in database shop (process 81, running for 2 min 5 s)".</summary>
    public override string ToString()
    {
        string kind = Kind switch
        {
            WorkKind.Backup => "a backup",
            WorkKind.Dump => "a dump",
            WorkKind.IndexBuild => "an index build",
            _ => "a transaction",
        };
        string age = Seconds switch
        {
            < 60 => Invariant($"{Seconds} s"),
            < 3600 => Invariant($"{Seconds / 60} min {Seconds % 60} s"),
            _ => Invariant($"{Seconds / 3600} h {Seconds / 60 % 60} min"),
        };
        string database = Database is null ? "" : $" in database {Database}";
        return PlainText.Escape(Invariant($"{kind} of role {Role}{database} (process {Pid}, running for {age})"));
    }
}

[JsonConverter(typeof(JsonStringEnumConverter<WorkKind>))]
internal enum WorkKind
{
    Transaction,
    Backup,
    Dump,
    IndexBuild,
}
