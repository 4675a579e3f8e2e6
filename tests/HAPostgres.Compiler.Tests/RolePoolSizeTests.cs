using Xunit;

namespace HAPostgres;

/// <summary>Roles whose pools have a size of their own, in all that counts connections.</summary>
public class RolePoolSizeTests
{
    private const string Shop = """ "databases": [{ "name": "shop", "owner": "app", "grants": ["jobs"] }] """;

    [Theory]
    // Two pools: 20 + 5 of app, and those of jobs without a reserve.
    [InlineData($$""" "roles": ["app", { "name": "jobs", "poolSize": 2 }], {{Shop}} """, 2, 27, 200)]
    [InlineData($$""" "roles": ["app", { "name": "jobs", "poolSize": 75 }], {{Shop}} """, 2, 100, 350)]
    [InlineData(""" "roles": [{ "name": "app", "poolSize": 5 }] """, 1, 5, 200)]
    // In two of three databases.
    [InlineData(
        """
             "roles": ["app", { "name": "jobs", "poolSize": 10 }],
             "databases": ["x", { "name": "y", "owner": "jobs" }, { "name": "z", "grants": [{ "role": "jobs" }] }]
            """,
        4,
        70,
        250
    )]
    public void The_server_takes_what_they_open(string postgres, int pools, int perPooler, int maxConnections)
    {
        CompilationResult result = Compile(postgres);

        Assert.Empty(result.Diagnostics);
        PgBouncerTopology pool = result.Topology!.PgBouncer;
        Assert.Equal((pools, perPooler), (pool.ExpectedPools, pool.ServerConnections));
        var budget = ConnectionBudget.Of(result.Topology);
        Assert.Equal((3 * perPooler, maxConnections), (budget.Pooled, budget.MaxConnections));
    }

    /// <summary>While there is no replica, all pools are at the leader.</summary>
    [Fact]
    public void Each_is_there_a_second_time_for_reads()
    {
        string manifest = Manifest($$""" "roles": ["app", { "name": "jobs", "poolSize": 2 }], {{Shop}} """, """ "readPools": true """);

        CompilationResult result = Samples.Compile(manifest);

        Assert.Empty(result.Diagnostics);
        PgBouncerTopology pool = result.Topology!.PgBouncer;
        Assert.Equal((4, 2 * (25 + 2)), (pool.ExpectedPools, pool.ServerConnections));
        Assert.Equal(3 * 2 * (25 + 2), ConnectionBudget.Of(result.Topology).Pooled);
    }

    [Fact]
    public void The_others_share_what_is_left()
    {
        CompilationResult result = Compile(
            $$""" "roles": ["app", { "name": "jobs", "poolSize": 15 }], "parameters": { "max_connections": 100 }, {{Shop}} """
        );

        Assert.Empty(result.Diagnostics);
        PgBouncerTopology pool = result.Topology!.PgBouncer;
        // 100 - 5 reserved - 20 others leave 25 to a pooler.
        Assert.Equal((8, 2), (pool.DefaultPoolSize, pool.ReservePoolSize));
    }

    [Theory]
    [InlineData("HAPG3094", "2", """ "poolSize": 2, "login": false """)]
    [InlineData("HAPG3042", "100", """ "poolSize": 40, "connectionLimit": 100 """)]
    [InlineData("HAPG4001", "100", """ "poolSize": 100 """, """ "parameters": { "max_connections": 200 }, """)]
    [InlineData("HAPG4006", "101", """ "poolSize": 101 """)]
    [InlineData("HAPG4006", "30", """ "poolSize": 31 """, "", """ "maxUserConnections": 30 """)]
    [InlineData("HAPG4009", "1", """ "poolSize": 2 """, "", """ "expectedPools": 1 """)]
    [InlineData("HAPG0007", "0", """ "poolSize": 0 """)]
    public void A_size_that_does_not_fit_is_reported_where_it_is(
        string rule,
        string at,
        string role,
        string postgres = "",
        string pooler = ""
    )
    {
        string manifest = Manifest($$""" {{postgres}} "roles": ["app", { "name": "jobs", {{role}} }], {{Shop}} """, pooler);

        ManifestDiagnostic found = Assert.Single(Samples.Compile(manifest).Diagnostics);
        Assert.Equal((rule, at), (found.Rule.Id, manifest.Substring(found.Location.Offset, found.Location.Length)));
    }

    private static CompilationResult Compile(string postgres) => Samples.Compile(Manifest(postgres));

    private static string Manifest(string postgres, string pooler = "") =>
        $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { {{pooler}} }, "postgres": { {{postgres}} }, {{Samples.NoBackup}} }
            """;
}
