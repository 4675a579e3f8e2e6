namespace HAPostgres.Rules;

internal sealed class TimeoutOrderRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3073", "Timeout has no effect because another timeout is shorter", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        foreach ((string later, string first, string consequence) in s_pairs)
        {
            if (Stated(topology.Postgres, later) is Duration late && Limit(topology.Postgres, first) is Duration early && late >= early)
                context.Report(
                    Descriptor,
                    fix =>
                        $"{later} {late} is not shorter than {first} {early}, so {consequence}. "
                        + fix.OneOf(
                            early.Milliseconds > 1 ? Fixes.Set(later, new Duration(early.Milliseconds / 2), "lower") : null,
                            Fixes.Set(first, 2 * late, "raise"),
                            Fixes.Remove(later, $"remove {later}")
                        ),
                    $"postgres.parameters.{later}",
                    $"postgres.parameters.{first}"
                );
        }
        Duration proxy =
            topology.HAProxy.ClientTimeout < topology.HAProxy.ServerTimeout
                ? topology.HAProxy.ClientTimeout
                : topology.HAProxy.ServerTimeout;
        foreach (string name in s_silent)
        {
            // A client that does nothing for an hour in a transaction is ended by the one or the other.
            if (
                Stated(topology.Postgres, name) is Duration timeout
                && timeout > proxy
                && (name != "idle_in_transaction_session_timeout" || s_proxy.Any(context.States))
            )
                context.Report(
                    Descriptor,
                    fix =>
                        $"{name} {timeout} is longer than HAProxy's inactivity timeout of {proxy}, so the client is disconnected without "
                        + "an error message from PostgreSQL. "
                        + fix.OneOf(Fixes.Set(name, proxy, "lower"), f =>
                            $"raise {f.Set(s_proxy[1], timeout, s_proxy[1])} and {s_proxy[0]} to {f.Set(s_proxy[0], timeout)} or more"
                        ),
                    $"postgres.parameters.{name}",
                    s_proxy[0],
                    s_proxy[1]
                );
        }
    }

    private static Duration? Stated(PostgresTopology postgres, string name) =>
        postgres.FindParameter(name) is null ? null : Limit(postgres, name);

    /// <summary>0 sets no limit.</summary>
    private static Duration? Limit(PostgresTopology postgres, string name) =>
        postgres.Time(name) is { Milliseconds: > 0 } time ? time : null;

    /// <summary>PostgreSQL manual, 19.11.1 and 19.12: what it says of the longer one.</summary>
    private static readonly (string Later, string First, string Consequence)[] s_pairs =
    [
        ("lock_timeout", "statement_timeout", "the statement times out first, and the error does not mention the lock"),
        ("statement_timeout", "transaction_timeout", "PostgreSQL ignores the longer timeout"),
        ("idle_in_transaction_session_timeout", "transaction_timeout", "PostgreSQL ignores the longer timeout"),
        ("deadlock_timeout", "lock_timeout", "deadlocks are never detected, and log_lock_waits logs nothing"),
    ];

    private static readonly string[] s_proxy = ["haproxy.serverTimeout", "haproxy.clientTimeout"];

    /// <summary>While these run, nothing need be sent.</summary>
    private static readonly string[] s_silent = ["statement_timeout", "idle_in_transaction_session_timeout", "lock_timeout"];
}
