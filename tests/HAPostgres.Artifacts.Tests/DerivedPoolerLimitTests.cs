using System.Globalization;
using HAPostgres.Artifacts.Shared;

namespace HAPostgres.Artifacts.Tests;

/// <summary>The limits that are derived for the poolers, as they appear in the rendered files.</summary>
public class DerivedPoolerLimitTests
{
    [Theory]
    [InlineData(""" "postgres": { "roles": ["app"] } """, 150, 124, 124)]
    [InlineData(""" "postgres": { "roles": ["app"] }, "pgbouncer": { "poolMode": "transaction" } """, 150, 124, 20)]
    [InlineData(""" "postgres": { "roles": ["app"] }, "pgbouncer": { "defaultPoolSize": 20 } """, 150, 124, 20)]
    [InlineData(""" "postgres": { "roles": ["app"] }, "pgbouncer": { "maxUserConnections": 30 } """, 150, 30, 30)]
    [InlineData(""" "postgres": { "roles": ["app"] }, "haproxy": { "maxDirectConnections": 100 } """, 92, 92, 92)]
    [InlineData(""" "postgres": { "roles": ["app"], "parameters": { "max_connections": 200 } } """, 48, 39, 39)]
    [InlineData(""" "postgres": { "roles": ["app"], "parameters": { "max_connections": 50 } } """, 9, 9, 9)]
    public void The_limits_follow_from_the_manifest(string settings, int total, int ofRole, int ofPool)
    {
        ClusterTopology topology = Compile(settings);
        var budget = ConnectionBudget.Of(topology);
        string configuration = Example.Text("pgbouncer/pgbouncer.ini", topology);

        Assert.Equal(total, Total(topology));
        Assert.Contains($"\nmax_user_connections = {ofRole}\n", configuration, StringComparison.Ordinal);
        Assert.Contains($"\ndefault_pool_size = {ofPool}\n", configuration, StringComparison.Ordinal);
        Assert.InRange(3 * total, budget.Pooled, budget.Available);
    }

    [Theory]
    [InlineData(75, 25)]
    [InlineData(100, 30)]
    [InlineData(2, 1)]
    public void The_poolers_share_the_connection_limit_of_a_role(int limit, int share) =>
        Assert.Equal(
            [("app", $"max_user_connections={share}")],
            new PoolerSettings(Compile($$""" "postgres": { "roles": [{ "name": "app", "connectionLimit": {{limit}} }] } """)).DynamicUsers
        );

    [Theory]
    [InlineData("session", "transaction", 20)]
    [InlineData("transaction", "session", 124)]
    public void A_role_with_another_mode_gets_the_pool_size_of_that_mode(string usual, string own, int size)
    {
        string settings = $$"""
            "pgbouncer": { "poolMode": "{{usual}}" }, "postgres": { "roles": [{ "name": "app", "poolMode": "{{own}}" }] }
            """;

        Assert.Contains($"app = pool_mode={own} pool_size={size} max_user_connections=124", new PoolerSettings(Compile(settings)).Users);
    }

    [Fact]
    public void A_database_with_a_connection_limit_has_it_in_its_pool_and_its_read_pool()
    {
        ClusterTopology topology = Compile(
            """
            "pgbouncer": { "readPools": true }, "postgres": { "roles": ["app"],
              "databases": [{ "name": "large", "owner": "app" }, { "name": "small", "owner": "app", "connectionLimit": 90 }] }
            """
        );

        Assert.Equal(
            [("large_replicas", false), ("small", true), ("small_replicas", true)],
            new PoolerSettings(topology).DynamicDatabases.Select(static d =>
                (d.Name, d.Settings.EndsWith("max_db_connections=30", StringComparison.Ordinal))
            )
        );
    }

    private static ClusterTopology Compile(string settings) =>
        Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{settings}} }""");

    private static int Total(ClusterTopology topology) =>
        int.Parse(
            Example.Stack(topology)["services"]["pgbouncer"]["environment"]["HAPG_MAX_SERVER_CONNECTIONS"].ToString(),
            CultureInfo.InvariantCulture
        );
}
