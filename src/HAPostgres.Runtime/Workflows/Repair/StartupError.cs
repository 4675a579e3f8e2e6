using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Finds the log message that explains why a task or its server does not start.</summary>
internal static partial class StartupError
{
    /// <summary>Patroni logs about 70 lines for each failed start.</summary>
    private const int Tail = 200;

    private const int MaxLength = 300;

    /// <returns>Null if no such message could be read.</returns>
    public static async Task<string?> ReadAsync(SwarmClient swarm, Evidence evidence, SwarmService service, CancellationToken cancel)
    {
        TaskResponse? task = evidence
            .TasksOf(service)
            .Where(t => evidence.State.Nodes.Any(n => n.Ready && n.Id == t.NodeID))
            .FirstOrDefault(static t => t.Status?.State is >= TaskState.Running);
        if (task?.Status?.State is not (TaskState.Running or TaskState.Failed or TaskState.Rejected))
            return null;
        if (task.Status.ContainerStatus?.ContainerID is not { Length: > 0 })
            return TaskFailure.Describe(task);
        var log = await TaskLog.LastLinesAsync(swarm, ServiceLog.SourceOf(task), task.ID!, Tail, cancel);
        return log.IsSeen(out IReadOnlyList<string>? lines, out _) ? Find(lines) : null;
    }

    internal static string? Find(IEnumerable<string> lines) =>
        lines
            .Reverse()
            .TakeWhile(static l => !Recovered().IsMatch(l))
            .Where(static l => !Incidental().IsMatch(l))
            .Select(static l => Fatal().Match(l))
            .FirstOrDefault(static m => m.Success)
            is { } found
            ? string.Concat(found.Value.Where(static c => !char.IsControl(c)).Take(MaxLength)).TrimEnd('.')
            : null;

    [GeneratedRegex(
        """(\b(FATAL|PANIC|CRITICAL)\b|entrypoint: |pg_rewind: error|\[ALERT\]|\{"level":"(fatal|panic)").*""",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Fatal();

    /// <summary>Errors of single sessions, and errors that follow from the failure of another member.</summary>
    [GeneratedRegex(
        "the database system is|terminating|connection to client|no pg_hba|password authentication|(role|database|slot) .* does not exist"
            + "|could not connect to the primary|server closed the connection|SSL|end-of-streaming|archive command|has no server available",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Incidental();

    [GeneratedRegex("database system is ready to accept|started streaming WAL", RegexOptions.NonBacktracking)]
    private static partial Regex Recovered();
}
