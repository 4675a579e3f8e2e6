namespace HAPostgres.Estimates;

/// <summary>The factor for the limits of jobs, connections and health checks. A manifest for slow hosts has a longer leader lock.</summary>
internal static class TimeScale
{
    /// <summary>Passes a factor other than 1 to a container.</summary>
    public const string Variable = "HAPG_TIME_SCALE";

    /// <summary>A failed host must still be reported within minutes.</summary>
    private const int Largest = 10;

    public static int Of(ClusterTopology topology) => Of(topology.Patroni.Ttl.TimeSpan, TimeSpan.FromSeconds(20));

    public static int Of(TimeSpan chosen, TimeSpan usual) => (int)Math.Max(1, Math.Min(Largest, chosen.Ticks / usual.Ticks));
}
