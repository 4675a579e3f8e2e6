using System.Text.RegularExpressions;

namespace HAPostgres.Faults.Timelines;

/// <summary>Finds the phases of a leader change in the logs.</summary>
internal static class Milestones
{
    public const string FirstWrite = "A write is acknowledged";

    private const string ProxyRoutes = "The client's HAProxy has found the leader";

    private static readonly (string Name, string Service, string Pattern)[] s_all =
    [
        ("A member's container starts", "patroni", Regex.Escape(LogLine.ContainerStarted)),
        ("The leader begins to shut down", "patroni", "received fast shutdown request"),
        ("Patroni finds PostgreSQL stopped", "patroni", "Postgresql is not running"),
        ("The lock is released", "patroni", "Leader key released|election: released the lock"),
        ("A member begins its promotion", "patroni", "promoted self to leader"),
        ("PostgreSQL is writable", "patroni", "database system is ready to accept connections"),
        ("A replica is synchronous", "patroni", "is now a candidate for quorum synchronous standby"),
        (ProxyRoutes, "haproxy", @"Server primary/\S+ is UP"),
    ];

    public static IReadOnlyList<string> Names { get; } = [.. s_all.Select(static m => m.Name), FirstWrite];

    /// <summary>Returns the seconds from <paramref name="from"/> to the first line of each milestone.</summary>
    /// <param name="lines">The lines of the interval, in order.</param>
    /// <param name="clientHost">The first host in the client's list.</param>
    public static Dictionary<string, double> Find(IReadOnlyList<LogLine> lines, string clientHost, DateTimeOffset from, DateTimeOffset to)
    {
        Dictionary<string, double> found = [];
        foreach ((string name, string service, string pattern) in s_all)
        {
            LogLine? line = lines.FirstOrDefault(l =>
                l.Service.StartsWith(service, StringComparison.Ordinal)
                && (name != ProxyRoutes || l.Host == clientHost)
                && Regex.IsMatch(l.Text, pattern)
            );
            if (line is not null)
                found[name] = Seconds(line.At);
        }
        found[FirstWrite] = Seconds(to);
        return found;

        double Seconds(DateTimeOffset at) => Math.Round((at - from).TotalSeconds, 2);
    }
}
