namespace HAPostgres.Load;

/// <summary>What a commit that waits for a replica costs, beside one that waits for the leader's own disk only.</summary>
internal static class Commits
{
    /// <summary>Writes a table.</summary>
    public static async Task RunAsync(PgBench bench)
    {
        Func<Task<double>> Writes(string commit) =>
            () => bench.RateAsync($"patroni-{bench.Host}", 5432, "-b tpcb-like", $"options='-c synchronous_commit={commit}'");

        await Comparison.RunAsync("writes", [("the leader's disk", Writes("local")), ("and a replica's", Writes("on"))]);
    }
}
