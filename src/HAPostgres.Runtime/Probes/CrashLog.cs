using System.Globalization;
using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Probes;

/// <summary>What a running server shows of an earlier crash.</summary>
/// <param name="Now">The server's time.</param>
/// <param name="SessionsReset">When the running postmaster last restarted all its processes.</param>
/// <param name="StatisticsReset">Crash recovery resets them, but so do a copy, a rewind and a user.</param>
/// <param name="MemoryKills">The processes of the container that the kernel has killed for lack of memory; null if unknown.</param>
internal sealed record CrashTraces(DateTimeOffset Now, DateTimeOffset? SessionsReset, DateTimeOffset? StatisticsReset, int? MemoryKills)
{
    /// <summary>A recovery at the start of a container follows the end of another container, which the tasks show.</summary>
    private static readonly TimeSpan s_startup = TimeSpan.FromSeconds(30);

    /// <summary>A crash is reported for one hour.</summary>
    public bool IsRecent(DateTimeOffset? time) => Now - time < TimeSpan.FromHours(1);

    /// <summary>If recovery is slow, Patroni fails over and replaces the postmaster. Only the statistics then show it.</summary>
    public bool SuggestCrash(TaskResponse task) =>
        IsRecent(SessionsReset)
        || (
            IsRecent(StatisticsReset)
            && (MemoryKills > 0 || StatisticsReset?.UtcDateTime - (task.Status?.Timestamp ?? task.CreatedAt) > s_startup)
        );
}

/// <summary>The postmaster's last message about a process that a signal has terminated.</summary>
/// <param name="Statement">The first line of what the process was running, without string constants; empty if it was idle.</param>
internal sealed partial record CrashLog(DateTimeOffset At, int Pid, int Signal, string Statement)
{
    /// <summary>Each session logs its end, and each rejected login adds a line.</summary>
    private const int Tail = 10_000;

    public static async Task<Observation<CrashLog?>> ReadAsync(SwarmClient swarm, TaskResponse task, CancellationToken cancel) =>
        (await TaskLog.LastLinesAsync(swarm, ServiceLog.SourceOf(task), task.ID!, Tail, cancel)).Select(Find);

    /// <param name="lines">Each starts with Docker's timestamp.</param>
    internal static CrashLog? Find(IReadOnlyList<string> lines)
    {
        for (int index = lines.Count - 1; index >= 0; index--)
        {
            if (Terminated().Match(lines[index]) is not { Success: true, Groups: var found })
                continue;
            string statement = Running().Match(lines.ElementAtOrDefault(index + 1) ?? "").Groups["statement"].Value;
            return new(
                DateTimeOffset.Parse(found["time"].Value, CultureInfo.InvariantCulture),
                int.Parse(found["pid"].Value, CultureInfo.InvariantCulture),
                int.Parse(found["signal"].Value, CultureInfo.InvariantCulture),
                QueryText.Redact(statement)
            );
        }
        return null;
    }

    /// <summary>The first two spaces of a message follow its severity, so a statement that quotes the message does not match.</summary>
    [GeneratedRegex(
        @"^(?<time>\S+) (\S+ )*LOG:  [a-zA-Z ]+(""[^""]*"" )?\(PID (?<pid>[0-9]{1,9})\) was terminated by signal (?<signal>[0-9]{1,2})",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Terminated();

    [GeneratedRegex("DETAIL:  Failed process was running: (?<statement>.{0,200})", RegexOptions.NonBacktracking)]
    private static partial Regex Running();
}
