using Xunit;

namespace HAPostgres;

/// <summary>The defaults that keep long sessions and reports working, and the manifest's priority over them.</summary>
public class WorkDefaultsTests
{
    [Theory]
    [InlineData("", "24d")]
    [InlineData("\"clientTimeout\": \"1h\"", "1h")]
    [InlineData("\"serverTimeout\": \"1h\"", "1h")]
    public void One_idle_timeout_sets_both_without_a_warning(string settings, string expected)
    {
        CompilationResult result = Compile($"\"haproxy\": {{ {settings} }}");

        Assert.Empty(result.Diagnostics);
        Assert.Equal((expected, expected), ($"{result.Topology!.HAProxy.ClientTimeout}", $"{result.Topology.HAProxy.ServerTimeout}"));
    }

    [Theory]
    [InlineData("hot_standby_feedback", "off")]
    [InlineData("client_connection_check_interval", "0")]
    [InlineData("tcp_user_timeout", "30s")]
    [InlineData("vacuum_truncate", "on")]
    public void A_value_in_the_manifest_wins(string name, string value)
    {
        CompilationResult result = Compile(
            $$"""{{Samples.Pgdg}} "postgres": { "version": 18, "parameters": { "{{name}}": "{{value}}" } }"""
        );

        Assert.Empty(result.Diagnostics);
        Assert.Equal(value, result.Topology!.Postgres.FindParameter(name)!.Value);
    }

    [Theory]
    [InlineData(17, null)]
    [InlineData(18, "off")]
    public void Vacuum_does_not_truncate_if_PostgreSQL_has_the_parameter(int version, string? expected) =>
        Assert.Equal(expected, Parameter($$"""{{Samples.Pgdg}} "postgres": { "version": {{version}} }""", "vacuum_truncate"));

    [Fact]
    public void A_standby_cluster_does_not_delay_vacuum_in_its_primary_cluster() =>
        Assert.Null(Parameter(""" "standbyOf": { "cluster": "shop", "hosts": ["a.example"], "slot": "orders" }""", "hot_standby_feedback"));

    private static string? Parameter(string section, string name) => Compile(section).Topology!.Postgres.FindParameter(name)?.Value;

    private static CompilationResult Compile(string section) =>
        Samples.Compile(
            $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] }, {{section}} }"""
        );
}
