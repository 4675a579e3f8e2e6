namespace HAPostgres.Rules;

internal sealed class TimeoutRangeRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3084", "A time-out is far from what any cluster needs", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        foreach (KeyValuePair<string, Range> named in s_ranges)
        {
            (string name, Range range) = (
                named.Key,
                context.Session is not null && named.Key == "statement_timeout" ? s_ofSession : named.Value
            );
            if (
                postgres.FindParameter(name) is not { } parameter
                || Of(postgres, name) is not { Milliseconds: > 0 } time
                || TimeWithoutUnitRule.Milliseconds(context, name, parameter.Value) is not null
            )
                continue;
            if (time < range.Least)
                context.Report(Descriptor, $"{name} is {time}: {range.Short}. Write {range.Least} or more", Path(name));
            else if (range.Most is Duration most && time > most)
                context.Report(Descriptor, $"{name} is {time}: {range.Long}. Write {most} or less", Path(name));
        }
    }

    private static readonly Range s_ofSession = new(new Duration(100), "ordinary statements are cancelled whenever the server is busy");

    private static string Path(string name) => $"postgres.parameters.{name}";

    /// <summary>Microseconds are none of the manifest's units.</summary>
    private static Duration? Of(PostgresTopology postgres, string name) =>
        name == "commit_delay" ? new Duration(postgres.Number(name, 0) / 1000) : postgres.Time(name);

    /// <summary>PostgreSQL manual, 19.3, 19.5.1 and 19.12. 0 switches each of them off.</summary>
    private static readonly Dictionary<string, Range> s_ranges = new(StringComparer.Ordinal)
    {
        ["authentication_timeout"] = new(
            Duration.FromSeconds(3),
            "a login that meets a busy host is refused, and an application that starts meets one",
            Duration.FromSeconds(300),
            "who connects and never logs in holds a connection for as long, and all of them are soon taken"
        ),
        ["checkpoint_timeout"] = new(
            Duration.FromSeconds(60),
            "after each checkpoint the first change of every page is written whole into the WAL, so that replicas and backups "
                + "get several times as much"
        ),
        ["commit_delay"] = new(
            default,
            "",
            new Duration(10),
            "on a busy server each commit waits so long for others to be written with it, and whoever needs its locks waits, too"
        ),
        ["deadlock_timeout"] = new(
            new Duration(10),
            "each short wait for a lock begins a search for deadlocks, which stops all others that take locks",
            Duration.FromSeconds(60),
            "the sessions of a deadlock wait for each other for as long before PostgreSQL looks, with all that need their locks"
        ),
        ["idle_in_transaction_session_timeout"] = new(
            Duration.FromSeconds(1),
            "an application that does anything between two statements of a transaction, such as waiting for a garbage collection, loses "
                + "its session",
            Duration.FromSeconds(86400),
            "a transaction that somebody forgot keeps its locks for as long, and VACUUM from removing rows"
        ),
        ["statement_timeout"] = new(
            Duration.FromSeconds(1),
            "it is every session's, and ends migrations, reports and dumps as well. A role can have one of its own (ALTER ROLE ... SET)"
        ),
        ["tcp_user_timeout"] = new(
            Duration.FromSeconds(5),
            "a session ends when a few packets are lost, as at each short fault of the network",
            Duration.FromSeconds(900),
            "a session whose client is gone keeps its locks for as long"
        ),
    };

    /// <param name="Least">From here on it works.</param>
    /// <param name="Short">What happens below.</param>
    /// <param name="Most">Up to here it does; null where all that PostgreSQL takes can be meant.</param>
    /// <param name="Long">What happens above.</param>
    private sealed record Range(Duration Least, string Short, Duration? Most = null, string Long = "");
}
