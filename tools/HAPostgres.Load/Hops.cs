namespace HAPostgres.Load;

/// <summary>How many transactions get through each hop, beside those that go to PostgreSQL directly.</summary>
internal static class Hops
{
    /// <summary>What pgbench runs, by name.</summary>
    public static (string Name, string Arguments)[] Loads { get; } =
    [("reads", "-S"), ("reads, prepared", "-S -M prepared"), ("writes", "-b tpcb-like"), ("writes, prepared", "-b tpcb-like -M prepared")];

    /// <summary>Writes a table for each kind of load.</summary>
    public static async Task RunAsync(PgBench bench)
    {
        string member = $"patroni-{bench.Host}";
        foreach ((string load, string arguments) in Loads)
            await Comparison.RunAsync(
                load,
                [
                    ("PostgreSQL", () => bench.RateAsync(member, 5432, arguments)),
                    ("PostgreSQL without TLS", () => bench.RateAsync(member, 5432, arguments, "sslmode=disable")),
                    ("HAProxy, 5000", () => bench.RateAsync("haproxy", 5000, arguments)),
                    ("PgBouncer, 6432", () => bench.RateAsync("pgbouncer", 6432, arguments)),
                ]
            );
    }
}
