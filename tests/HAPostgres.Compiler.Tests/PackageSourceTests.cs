using Xunit;

namespace HAPostgres;

public class PackageSourceTests
{
    [Fact]
    public void The_source_changes_only_the_name_of_the_patroni_image()
    {
        ClusterTopology debian = Compile(17, "debian").Topology!;
        ClusterTopology pgdg = Compile(17, "pgdg").Topology!;

        Assert.NotEqual(debian.Patroni.Image, pgdg.Patroni.Image);
        Assert.Equal(debian, pgdg with { Patroni = debian.Patroni });
    }

    [Theory]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(17)]
    [InlineData(18)]
    public void Pgdg_provides_extensions_and_quorum_commit_for_every_version(int version)
    {
        CompilationResult result = Compile(version, "pgdg");

        Assert.Empty(result.Diagnostics);
        Assert.Equal($"postgresql-{version}-hypopg", Assert.Single(result.Topology!.Patroni.Packages));
    }

    private static CompilationResult Compile(int version, string source) =>
        Samples.Compile(
            $$"""
            {
              "name": "orders",
              "hosts": ["a", "b", "c"],
              "postgres": { "version": {{version}}, "roles": ["app"], "databases": [{ "name": "app", "extensions": ["hypopg"] }] },
              "patroni": { "synchronousMode": "quorum" },
              "images": { "packageSource": "{{source}}" },
              "suppress": [{ "rule": "HAPG9104", "reason": "a test" }]
            }
            """
        );
}
