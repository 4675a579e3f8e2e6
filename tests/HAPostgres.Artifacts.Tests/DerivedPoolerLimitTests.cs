using System.Globalization;
using System.Text.RegularExpressions;

namespace HAPostgres.Artifacts.Tests;

/// <summary>The limits that are derived for the poolers, as they appear in the rendered files.</summary>
public class DerivedPoolerLimitTests
{
    [Fact]
    public void The_example_role_can_use_all_expected_pools()
    {
        Assert.Equal(150, Total(Example.Topology));
        Assert.Contains("\nmax_user_connections = 150\n", Example.Text("pgbouncer/pgbouncer.ini"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "postgres": { "roles": ["app"] } """, 48, 39)]
    [InlineData(""" "postgres": { "roles": ["app"] }, "pgbouncer": { "maxUserConnections": 30 } """, 48, 30)]
    [InlineData(""" "postgres": { "roles": ["app"] }, "haproxy": { "maxDirectConnections": 30 } """, 28, 28)]
    [InlineData(""" "postgres": { "roles": [{ "name": "app", "connectionLimit": 75 }] } """, 48, 25)]
    [InlineData(""" "postgres": { "roles": [{ "name": "app", "connectionLimit": 100 }] } """, 48, 30)]
    [InlineData(""" "postgres": { "roles": [{ "name": "app", "connectionLimit": 2 }] } """, 48, 1)]
    [InlineData(""" "postgres": { "roles": ["app"], "parameters": { "max_connections": 50 } } """, 9, 9)]
    public void The_limits_follow_from_the_manifest(string settings, int total, int ofRole)
    {
        ClusterTopology topology = Compile(settings);
        var budget = ConnectionBudget.Of(topology);

        Assert.Equal(total, Total(topology));
        Assert.Contains(
            topology.Postgres.Roles[0].ConnectionLimit is null
                ? $"\nmax_user_connections = {ofRole}\n"
                : $"\napp = max_user_connections={ofRole}\n",
            Example.Text("pgbouncer/pgbouncer.ini", topology),
            StringComparison.Ordinal
        );
        Assert.InRange(3 * total, budget.Pooled, budget.Available);
    }

    [Fact]
    public void A_new_role_does_not_change_the_pooler_service()
    {
        static string Pooler(string roles)
        {
            ClusterTopology topology = Compile($$""" "postgres": { "roles": [{{roles}}] } """);
            return $"{Example.Stack(topology)["services"]["pgbouncer"]}{Example.Text("pgbouncer/pgbouncer.ini", topology)}";
        }

        Assert.Equal(Pooler("\"app\""), Pooler("\"app\", \"reports\""));
        Assert.NotEqual(Pooler("\"app\""), Pooler("""{ "name": "app", "connectionLimit": 90 }"""));
    }

    [Fact]
    public void A_database_with_a_connection_limit_has_it_in_its_pool_and_its_read_pool()
    {
        string configuration = Example.Text(
            "pgbouncer/pgbouncer.ini",
            Compile(
                """
                "pgbouncer": { "readPools": true }, "postgres": { "roles": ["app"],
                  "databases": [{ "name": "large", "owner": "app" }, { "name": "small", "owner": "app", "connectionLimit": 90 }] }
                """
            )
        );

        Assert.Equal(
            ["small", "small_replicas"],
            Regex.Matches(configuration, @"(?m)^(\S+) = host=.* max_db_connections=30$").Select(static m => m.Groups[1].Value)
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
