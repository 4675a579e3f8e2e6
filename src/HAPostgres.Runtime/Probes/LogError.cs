using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Probes;

internal enum LogErrorKind
{
    /// <summary>The member's own data is corrupt, or cannot follow the leader's.</summary>
    Data,

    /// <summary>The leader's timeline branched off before the end of the member's WAL, as it does in an ordinary failover.</summary>
    Forked,

    /// <summary>The member has WAL that the leader lacks, and no fork explains it.</summary>
    Diverged,

    /// <summary>The connection to the source of the WAL fails.</summary>
    Replication,
    Startup,

    /// <summary>The log could not be read, and the text says why.</summary>
    Unread,
}

/// <summary>The log message that explains why a task or its server does not work.</summary>
internal sealed partial record LogError(LogErrorKind Kind, string Text)
{
    /// <summary>Patroni logs about 70 lines for each failed start.</summary>
    private const int Tail = 200;

    private const int MaxLength = 400;

    /// <returns>Null if the log has no such message.</returns>
    public static async Task<LogError?> ReadAsync(SwarmClient swarm, TaskResponse task, CancellationToken cancel) =>
        task.Status?.ContainerStatus?.ContainerID is not { Length: > 0 } ? new(LogErrorKind.Startup, TaskFailure.Describe(task))
        : (await LinesAsync(swarm, task, cancel)).IsSeen(out var lines, out string? reason) ? Find(lines)
        : new(LogErrorKind.Unread, reason);

    public static Task<Observation<IReadOnlyList<string>>> LinesAsync(SwarmClient swarm, TaskResponse task, CancellationToken cancel) =>
        TaskLog.LastLinesAsync(swarm, ServiceLog.SourceOf(task), task.ID!, Tail, cancel);

    /// <summary>Returns the first match as one printable line.</summary>
    public static string? Quote(IEnumerable<string> lines, Regex pattern) =>
        lines.Select(l => pattern.Match(l)).FirstOrDefault(static m => m.Success) is { } found
            ? string.Concat(found.Value.Where(static c => !char.IsControl(c)).Take(MaxLength)).TrimEnd('.')
            : null;

    internal static LogError? Find(IEnumerable<string> log)
    {
        string[] lines = [.. log.Reverse().TakeWhile(static l => !Recovered().IsMatch(l))];
        IEnumerable<string> sinceStart = lines.TakeWhile(static l => !l.Contains("postmaster pid=", StringComparison.Ordinal));
        return Quote(lines, Forked()) is { } forked ? new(LogErrorKind.Forked, forked)
            : Quote(lines, Diverged()) is { } diverged ? new(LogErrorKind.Diverged, diverged)
            : Quote(lines, OwnData()) is { } data ? new(LogErrorKind.Data, data)
            : Quote(sinceStart, Replication()) is { } replication ? new(LogErrorKind.Replication, replication)
            : Quote(lines.Where(static l => !Incidental().IsMatch(l)), Fatal()) is { } fatal ? new(LogErrorKind.Startup, fatal)
            : null;
    }

    [GeneratedRegex("(FATAL|PANIC): .*this server's history.*|new timeline .* forked off.*", RegexOptions.NonBacktracking)]
    private static partial Regex Forked();

    [GeneratedRegex(
        "(FATAL|PANIC): .*ahead of the WAL flush.*|(this replica's WAL|WAL segment) .*so the leader may lack.*",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Diverged();

    [GeneratedRegex(
        "(FATAL|PANIC): .*(has already been removed|valid checkpoint|invalid page"
            + "|control file|identifier differs|no longer access replication slot|directory .* does not exist"
            + "|could not open (file|directory) \"(base|global|pg_).*No such file|could not read block).*"
            + "|data dir for the cluster is not empty.*"
            + "|pg_rewind: error: could not (find (previous WAL|common ancestor)|read WAL|restore file).*",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex OwnData();

    [GeneratedRegex(
        "(could not (connect to the primary|start WAL streaming|receive data from WAL)|pg_basebackup: error).*",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Replication();

    [GeneratedRegex(
        """(\b(FATAL|PANIC|CRITICAL)\b|entrypoint: |pg_rewind: error|\[ALERT\]|\{"level":"(fatal|panic)").*""",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Fatal();

    /// <summary>Errors of single sessions, and errors that follow from the failure of another member.</summary>
    [GeneratedRegex(
        "the database system is|terminating|connection to client|no pg_hba|password authentication|(role|database|slot) .* does not exist"
            + "|could not connect to the primary|server closed the connection|SSL|end-of-streaming|archive command|has no server available"
            + "|Patroni was killed",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Incidental();

    /// <summary>The messages after which earlier errors no longer describe the member.</summary>
    [GeneratedRegex("database system is ready to accept|started streaming WAL|running pg_rewind from", RegexOptions.NonBacktracking)]
    private static partial Regex Recovered();
}
