using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.InMemory;

/// <summary>The sessions of the members and the state of their replay. Models hapg_agent/postgres/work.py.</summary>
internal sealed class InMemoryWork
{
    /// <summary>The sessions, with their members.</summary>
    public List<(string Member, WorkSession Session)> Sessions { get; } = [];

    /// <summary>Replicas whose replay is paused.</summary>
    public HashSet<string> Paused { get; } = [];

    /// <summary>The WAL that each replica has received but not replayed, in bytes.</summary>
    public Dictionary<string, long> Backlog { get; } = [];

    /// <summary>Replicas whose replay is slower than the leader's writes.</summary>
    public HashSet<string> FallingBehind { get; } = [];

    /// <summary>The process IDs of the sessions that use a pooler.</summary>
    public HashSet<int> Pooled { get; } = [];

    /// <summary>Members that run, but reject the login.</summary>
    public HashSet<string> Unreadable { get; } = [];

    public LeaderLosses.Found Losses { get; set; } = new([], [], []);

    public JobAnswer ReadLosses(string leader) =>
        Unreadable.Contains(leader) ? JobAnswer.Failure("sorry, too many clients already") : JobAnswer.Of(Losses);

    /// <summary>Starts a session of the role report in the database shop.</summary>
    public void Start(string member, WorkKind kind = WorkKind.Transaction, long seconds = 125) =>
        Sessions.Add((member, new(100 + Sessions.Count, kind, "report", "shop", "1800000000.5", seconds, BlocksReplay: false)));

    /// <summary>Starts a report that keeps a replica from replaying 160 MB.</summary>
    public void Block(string member)
    {
        Start(member);
        Sessions[^1] = (member, Sessions[^1].Session with { BlocksReplay = true });
        Backlog[member] = 160 << 20;
    }

    /// <summary>Cancels the queries that block a replica's replay.</summary>
    /// <returns>The job's warnings.</returns>
    public string[] Release(string member)
    {
        Backlog.Remove(member);
        return Sessions.RemoveAll(s => s.Member == member && s.Session.BlocksReplay) > 0
            ? [$"canceled the queries that blocked WAL replay on {member}"]
            : [];
    }

    public void Restart(string member)
    {
        Sessions.RemoveAll(s => s.Member == member);
        Backlog.Remove(member);
        Paused.Remove(member);
    }

    public JobAnswer Read(string[] members, Func<string, bool> runs) =>
        JobAnswer.Of(
            JobAnswer.ReadEach(
                members,
                m =>
                    !runs(m) ? "connection refused"
                    : Unreadable.Contains(m) ? "sorry, too many clients already"
                    : null,
                m => new MemberWork([.. Sessions.Where(s => s.Member == m).Select(static s => s.Session)], Paused.Contains(m))
            )
        );
}
