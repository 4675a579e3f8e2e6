using HAPostgres.Runtime.Planning;

namespace HAPostgres.InMemory;

/// <summary>The responses of hapg_agent/postgres/activity.py. A member is idle unless a test has set its activity.</summary>
internal sealed class InMemoryActivity
{
    public Dictionary<string, MemberActivity> Members { get; } = [];

    /// <summary>Members that run, but reject the login.</summary>
    public HashSet<string> Unreadable { get; } = [];

    public JobAnswer Read(IEnumerable<string> members, InMemoryPatroni patroni) =>
        JobAnswer.Of(
            JobAnswer.ReadEach(
                members,
                name => patroni.Runs(name) && !Unreadable.Contains(name) ? null : "connection refused",
                name => Members.GetValueOrDefault(name, new()) with { Primary = name == patroni.Leader && !patroni.IsStandby }
            )
        );
}
