namespace HAPostgres.Rules;

/// <summary>Finds the timeouts with which a cluster recovers in time.</summary>
internal static class ShorterTimeouts
{
    private const string RetrieveInterval = "wal_retrieve_retry_interval";

    /// <summary>In the order in which they are lowered: first to their defaults, and then below.</summary>
    private static readonly Timeout[] s_timeouts =
    [
        new(
            "patroni.primaryStartTimeout",
            0,
            1000,
            static t => t.Patroni.PrimaryStartTimeout.Milliseconds,
            static (t, ms) => t with { Patroni = t.Patroni with { PrimaryStartTimeout = new(ms) } }
        ),
        new(
            "patroni.leaderSilenceTimeout",
            2000,
            1000,
            static t => t.Patroni.LeaderSilenceTimeout?.Milliseconds ?? 0,
            static (t, ms) => t with { Patroni = t.Patroni with { LeaderSilenceTimeout = ms == 0 ? null : new(ms) } }
        ),
        new(
            "patroni.ttl",
            20_000,
            1000,
            static t => t.Patroni.Ttl.Milliseconds,
            static (t, ms) => t with { Patroni = t.Patroni with { Ttl = new(ms) } }
        ),
        LoopWait(5000),
        new(
            "patroni.retryTimeout",
            5000,
            1000,
            static t => t.Patroni.RetryTimeout.Milliseconds,
            static (t, ms) => t with { Patroni = t.Patroni with { RetryTimeout = new(ms) } }
        ),
        new("haproxy.rise", 1, 1, static t => t.HAProxy.Rise, static (t, n) => t with { HAProxy = t.HAProxy with { Rise = (int)n } }),
        CheckInterval(2000),
        new(
            "pgbouncer.serverLoginRetry",
            300,
            100,
            static t => t.PgBouncer.ServerLoginRetry.Milliseconds,
            static (t, ms) => t with { PgBouncer = t.PgBouncer with { ServerLoginRetry = new(ms) } }
        ),
        new(
            $"postgres.parameters.{RetrieveInterval}",
            500,
            100,
            static t => t.Postgres.Time(RetrieveInterval)?.Milliseconds ?? 0,
            static (t, ms) =>
                t with
                {
                    Postgres = t.Postgres with
                    {
                        Parameters = t.Postgres.Parameters.Prepend(new(RetrieveInterval, $"{ms}ms")).ToEquatableArray(),
                    },
                }
        ),
        LoopWait(1000),
        CheckInterval(1000),
    ];

    /// <summary>The cluster with every timeout at its lowest recommended value.</summary>
    public static ClusterTopology Fastest(ClusterTopology topology) =>
        s_timeouts.Aggregate(topology, static (t, timeout) => timeout.Lower(t));

    /// <returns>Null if the lowest recommended values do not meet the objective.</returns>
    public static ManifestEdit[]? Find(ClusterTopology topology, Func<RecoveryEstimate, bool> objective) =>
        Meeting(topology, objective) is { } faster ? Edits(topology, faster) : null;

    /// <summary>Lowers as few timeouts as possible, by as little as possible.</summary>
    /// <returns>Null if the lowest recommended values do not meet the objective.</returns>
    private static ClusterTopology? Meeting(ClusterTopology topology, Func<RecoveryEstimate, bool> objective)
    {
        ClusterTopology lowered = s_timeouts.Aggregate(topology, (t, timeout) => Meets(t) ? t : timeout.Lower(t));
        if (!Meets(lowered))
            return null;
        foreach (Timeout timeout in Enumerable.Reverse(s_timeouts))
        {
            // A timeout returns to its default before an earlier one in the list rises above its default.
            long ceiling = s_timeouts.TakeWhile(t => t != timeout).LastOrDefault(t => t.Path == timeout.Path)?.Lowest ?? long.MaxValue;
            long low = timeout.Get(lowered),
                high = Math.Min(ceiling, timeout.Get(topology));
            if (high <= low || Meets(timeout.With(lowered, high)))
                low = Math.Max(low, high);
            while (high - low > timeout.Step)
            {
                long middle = low + (Math.Max(1, (high - low) / timeout.Step / 2) * timeout.Step);
                (low, high) = Meets(timeout.With(lowered, middle)) ? (middle, high) : (low, middle);
            }
            lowered = timeout.With(lowered, low);
        }
        return lowered;

        // HAPG2043 rejects a leaderSilenceTimeout that is not shorter than ttl.
        bool Meets(ClusterTopology candidate) =>
            (candidate.Patroni.LeaderSilenceTimeout ?? default) < candidate.Patroni.Ttl && objective(RecoveryEstimate.Of(candidate));
    }

    /// <summary>The edits that lead from one cluster's timeouts to those of the other.</summary>
    private static ManifestEdit[] Edits(ClusterTopology from, ClusterTopology to) =>
        [
            .. s_timeouts
                .Where(t => t.Get(from) != t.Get(to))
                .Select(t => new ManifestEdit(t.Path, ManifestEdit.ToJson(t.Step == 1 ? t.Get(to) : new Duration(t.Get(to)))))
                .Distinct(),
        ];

    private static Timeout LoopWait(long lowest) =>
        new(
            "patroni.loopWait",
            lowest,
            1000,
            static t => t.Patroni.LoopWait.Milliseconds,
            static (t, ms) => t with { Patroni = t.Patroni with { LoopWait = new(ms) } }
        );

    private static Timeout CheckInterval(long lowest) =>
        new(
            "haproxy.checkInterval",
            lowest,
            1000,
            static t => t.HAProxy.CheckInterval.Milliseconds,
            static (t, ms) => t with { HAProxy = t.HAProxy with { CheckInterval = new(ms) } }
        );

    /// <param name="Step">The granularity in milliseconds, or 1 for a count.</param>
    private sealed record Timeout(
        string Path,
        long Lowest,
        long Step,
        Func<ClusterTopology, long> Get,
        Func<ClusterTopology, long, ClusterTopology> With
    )
    {
        public ClusterTopology Lower(ClusterTopology topology) => Get(topology) > Lowest ? With(topology, Lowest) : topology;
    }
}
