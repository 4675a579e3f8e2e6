using Xunit;

namespace HAPostgres;

/// <summary>Borders of the rules about prepared statements, expected pools and the two timeouts, and the settings beside them.</summary>
public class PoolerSettingsTests
{
    [Theory]
    [InlineData("\"pgbouncer\": { \"maxPreparedStatements\": 0 }")]
    [InlineData("\"pgbouncer\": { \"poolMode\": \"transaction\", \"maxPreparedStatements\": 1 }")]
    [InlineData("\"pgbouncer\": { \"maxUserConnections\": 0 }")]
    [InlineData("\"pgbouncer\": { \"expectedPools\": 1 }, \"postgres\": { \"databases\": [\"x\", \"y\"] }")]
    [InlineData("\"pgbouncer\": { \"expectedPools\": 2, \"readPools\": true }")]
    [InlineData(
        "\"pgbouncer\": { \"readPools\": true }, \"postgres\": { \"databases\": "
            + "[\"a23456789012345678901234567890123456789012345678901234\"] }"
    )]
    [InlineData("\"pgbouncer\": { \"ignoreStartupParameters\": [\"extra_float_digits\", \"jit\", \"geqo\"] }")]
    [InlineData(
        Samples.Pgdg
            + "\"postgres\": { \"version\": 18 }, "
            + "\"pgbouncer\": { \"ignoreStartupParameters\": [\"extra_float_digits\", \"search_path\"] }"
    )]
    [InlineData(
        "\"postgres\": { \"parameters\": { \"statement_timeout\": \"1min\" } }, "
            + "\"pgbouncer\": { \"ignoreStartupParameters\": [\"extra_float_digits\", \"statement_timeout\"] }"
    )]
    [InlineData("\"haproxy\": { \"replicasFallback\": \"none\", \"replicasMaximumLag\": \"16MB\" }")]
    public void What_is_right_is_left_in_peace(string section) => Assert.Empty(Compile(section).Diagnostics);

    [Theory]
    [InlineData("HAPG4012", "\"pgbouncer\": { \"readPools\": true }, \"postgres\": { \"version\": 15 }")]
    [InlineData(
        "HAPG4012",
        "\"pgbouncer\": { \"readPools\": true }, \"postgres\": { \"databases\": "
            + "[\"a234567890123456789012345678901234567890123456789012345\"] }"
    )]
    [InlineData("HAPG5006", "\"haproxy\": { \"clientTimeout\": \"61min\", \"serverTimeout\": \"1h\" }")]
    [InlineData("HAPG4011", "\"pgbouncer\": { \"ignoreStartupParameters\": [\"extra_float_digits\", \"options\", \"search_path\"] }")]
    [InlineData(
        "HAPG4011",
        Samples.Pgdg
            + "\"postgres\": { \"version\": 18 }, "
            + "\"pgbouncer\": { \"ignoreStartupParameters\": [\"extra_float_digits\", \"lock_timeout\"] }"
    )]
    [InlineData("HAPG0006", "\"pgbouncer\": { \"ignoreStartupParameters\": [\"options\\nauth_type = any\"] }")]
    public void What_is_wrong_is_reported_once(string id, string section) =>
        Assert.Equal(id, Assert.Single(Compile(section).Diagnostics).Rule.Id);

    private static CompilationResult Compile(string section) =>
        Samples.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{section}}, {{Samples.NoBackup}} }""");
}
