using HAPostgres.Artifacts;
using HAPostgres.Runtime.Dev;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public sealed class DevTopologyTests
{
    /// <summary>Everything that belongs to production contains "acme".</summary>
    private static readonly ClusterTopology s_production = Compile(
        """
        {
          "name": "orders",
          "hosts": [{ "name": "acme1", "memory": "256GB", "cpus": 64 }],
          "labelPrefix": "acme.",
          "images": { "registry": "acme.example", "tag": "acme" },
          "networks": { "application": { "name": "acme" } },
          "secrets": { "names": { "superuser_password": "acme" } },
          "certificates": { "extraNames": ["acme.example"] },
          "monitoring": { "prometheus": { "host": "acme1" } },
          "patroni": { "dataDirectory": "/srv/acme", "scope": "acme", "slots": [{ "name": "acme" }] },
          "postgres": {
            "roles": ["shop"],
            "databases": [{ "name": "shop", "extensions": ["vector"] }],
            "hba": ["hostssl all shop acme.example scram-sha-256"],
            "parameters": { "Archive_Command": "acme %p", "Shared_Buffers": "64GB", "statement_timeout": "7s" }
          },
          "backup": { "repositories": [{ "host": "acme1" }] },
          "standbyOf": { "cluster": "acme", "hosts": ["acme.example"] },
          "importFrom": { "host": "acme.example", "databases": ["shop"] }
        }
        """
    );

    private static readonly ClusterTopology s_dev = DevTopology.Of(s_production, 20000);

    [Fact]
    public void No_rendered_file_refers_to_production() =>
        Assert.Empty(
            ArtifactRenderer
                .Render(s_dev)
                .Where(static a => a.Text.Contains("acme", StringComparison.Ordinal))
                .Select(static a => a.RelativePath)
        );

    [Fact]
    public void No_image_has_the_name_of_a_deployed_image()
    {
        ClusterTopology deployed = Compile("""{ "name": "orders", "hosts": ["a"] }""");

        Assert.Empty(Images(deployed).Intersect(Images(DevTopology.Of(deployed, 20000))));

        static IEnumerable<string?> Images(ClusterTopology topology) =>
            DesiredState.Of(topology).Services.Select(static s => s.TaskTemplate!.ContainerSpec!.Image);
    }

    [Fact]
    public void What_applications_see_is_kept()
    {
        Assert.Equal((s_production.Postgres.Roles, s_production.Postgres.Databases), (s_dev.Postgres.Roles, s_dev.Postgres.Databases));
        Assert.Contains("pgvector", Assert.Single(s_dev.Patroni.Packages), StringComparison.Ordinal);
        Assert.Equal("7s", s_dev.Postgres.FindParameter("statement_timeout")?.Value);
    }

    [Fact]
    public void A_single_large_member_becomes_three_small_synchronous_ones() =>
        Assert.Equal(
            (3, 1, "32MB"),
            (s_dev.Patroni.Members.Count, s_dev.Patroni.SynchronousReplicas, s_dev.Postgres.FindParameter("shared_buffers")?.Value)
        );

    [Fact]
    public void No_service_publishes_a_port_or_mounts_a_host_directory() => Assert.All(DesiredState.Of(s_dev).Services, static service =>
        {
            Assert.Empty(service.EndpointSpec!.Ports ?? []);
            Assert.DoesNotContain(service.TaskTemplate!.ContainerSpec!.Mounts!, static m => m.Type == "bind");
        });

    [Fact]
    public void The_longest_names_stay_distinct_and_within_the_limits_of_Swarm()
    {
        string stem = new('x', 39);
        ClusterTopology dev = DevTopology.Of(
            Compile($$"""{ "name": "{{stem}}a", "hosts": ["a"], "postgres": { "roles": ["{{stem}}a", "{{stem}}b"] } }"""),
            20000
        );
        DesiredState state = DesiredState.Of(dev);

        Assert.NotEqual(DevTopology.NameOf($"{stem}b"), dev.Name);
        Assert.All([.. state.Secrets, .. state.ConfigNames, .. state.Networks.Keys], static name => Assert.InRange(name.Length, 1, 64));
        Assert.Equal(dev.Secrets.Count, state.Secrets.Count);
    }

    [Theory]
    [InlineData("Run 'deploy --drop'.", "Run 'dev down' and 'dev up'.")]
    [InlineData("Check 'logs patroni-1', then 'deploy'.", "Check 'dev logs patroni-1', then 'dev up'.")]
    [InlineData("The member's 'dev status' and 'statuses'", "The member's 'dev status' and 'statuses'")]
    [InlineData("The manifest 'deploy' cannot be read", "The manifest 'deploy' cannot be read")]
    public void Messages_recommend_no_production_command(string message, string expected) =>
        Assert.Equal(expected, DevAdvice.Translate(message));

    private static ClusterTopology Compile(string text)
    {
        CompilationResult result = ManifestCompiler.Compile(new("cluster.hapg.json", text), null, rules: []);
        Assert.Empty(result.Diagnostics);
        return result.Topology!;
    }
}
