using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>If a server process is killed, PostgreSQL ends all sessions. The container keeps running, so no task fails.</summary>
internal sealed class CrashRules(ClusterTopology manifest, ClusterState state) : ActivityRules(manifest, state)
{
    private const int Kill = 9;

    public override IEnumerable<Finding> Find() => [.. Crashes(), .. ReadRules.Unread(UnreadLogs())];

    public IEnumerable<Finding> Crashes() => Members.Select(static m => Of(m.Key, m.Value)).OfType<Finding>();

    /// <summary>The logs that would show whether a member has crashed.</summary>
    public IEnumerable<string> UnreadLogs() =>
        Members.Where(static m => Of(m.Key, m.Value) is null).SelectMany(static m => m.Value.Log.Failed($"the log of {m.Key}"));

    private static Finding? Of(string member, MemberActivity activity)
    {
        CrashTraces traces = activity.Recovery;
        CrashLog? log = activity.Log.Known is { } last && traces.IsRecent(last.At) ? last : null;
        DateTimeOffset? time = log?.At ?? traces.SessionsReset;
        if (!traces.IsRecent(time))
            return null;
        string cause = log is null ? "a server process was killed or crashed" : $"process {log.Pid} was terminated by signal {log.Signal}",
            what = $"PostgreSQL reset all sessions at {time:u}, because {cause}";
        if (log is { Statement.Length: > 0 })
            what += $" (statement: {PlainText.Escape(log.Statement)})";
        // The kernel's counter has no times, so the message reports it as a separate fact.
        bool lacksMemory = traces.MemoryKills > 0 && log is null or { Signal: Kill };
        if (lacksMemory)
            what += $". The kernel has killed {traces.MemoryKills} of this container's processes because it ran out of memory";
        return Finding
            .Warning("backend-killed", member, what)
            .Advise(
                lacksMemory ? "Lower work_mem or the number of concurrent queries, or give the member more memory (docs/sizing.md)."
                : log is { Signal: Kill } ? "To end a session, use pg_terminate_backend instead of 'kill -9'."
                : ""
            )
            .Advise($"Run 'logs {member} --since 1h --grep terminated' to see each crash.");
    }
}
