using HAPostgres.Runtime.Commands.Checking;

namespace HAPostgres.Artifacts.Tests;

public class ConfigSizeTests
{
    [Fact]
    public void The_configs_of_500_roles_and_500_databases_fit_into_the_swarm() =>
        Assert.DoesNotContain(Check(""" "extensions": ["citext"] """), static d => d.Rule.Severity == RuleSeverity.Error);

    [Fact]
    public void A_config_that_is_too_large_is_an_error()
    {
        const string Grants = """
            "grants": [{ "role": "a", "privileges": ["write"] }, { "role": "b", "privileges": ["write"] },
              { "role": "c", "privileges": ["write"] }]
            """;

        Assert.Contains(Check(Grants), static d =>
            d.Rule.Id == "HAPG0095" && d.Message.Contains("'patroni/post-bootstrap.sql'", StringComparison.Ordinal)
        );
    }

    private static IReadOnlyList<ManifestDiagnostic> Check(string settings)
    {
        string[] names = [.. Enumerable.Range(1, 500).Select(static i => $"\"customer_number_{i}\"")];
        string databases = string.Join(',', names.Select(n => $$"""{ "name": {{n}}, "owner": {{n}}, {{settings}} }"""));
        string manifest = $$"""
            {
              "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "expectedPools": 2 },
              "postgres": { "roles": [{{string.Join(',', names)}}, "a", "b", "c"], "databases": [{{databases}}] }
            }
            """;
        return ManifestCheck.Run([new ManifestSource(new("cluster.hapg.json", manifest), null)]).Findings;
    }
}
