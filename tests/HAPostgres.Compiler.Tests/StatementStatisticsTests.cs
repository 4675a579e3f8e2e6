using HAPostgres.Objects;
using Xunit;

namespace HAPostgres;

public class StatementStatisticsTests
{
    [Theory]
    [InlineData("'postgres': {}", "off")]
    [InlineData("'postgres': { 'parameters': { 'pg_stat_statements.track_utility': 'on' } }", "on")]
    [InlineData("'postgres': { 'parameters': { 'shared_preload_libraries': '$libdir/pg_stat_statements' } }", "off")]
    [InlineData("'postgres': { 'parameters': { 'shared_preload_libraries': 'auto_explain' } }", null)]
    [InlineData("'postgres': { 'parameters': { 'compute_query_id': 'off' } }", null)]
    [InlineData("'patroni': { 'image': 'registry.example/patroni:1' }", null)]
    public void The_extension_is_a_default_that_the_manifest_overrides(string setting, string? tracksUtility)
    {
        ClusterTopology topology = Samples
            .Compile($"{{ 'name': 'orders', 'hosts': ['a', 'b', 'c'], {setting} }}".Replace('\'', '"'))
            .Topology!;

        Assert.Equal(tracksUtility, topology.Postgres.FindParameter("pg_stat_statements.track_utility")?.Value);
        Assert.Equal(tracksUtility is not null, DeclaredItems.Of(topology).Any(static i => i.Extension?.Name == "pg_stat_statements"));
    }
}
