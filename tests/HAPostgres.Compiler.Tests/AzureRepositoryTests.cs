using Xunit;
using static HAPostgres.BackupSamples;

namespace HAPostgres;

/// <summary>Azure Blob Storage in the manifest.</summary>
public class AzureRepositoryTests
{
    private const string Required = """ "account": "example", "container": "backups" """;

    [Theory]
    [InlineData("", "example.blob.core.windows.net:443")]
    [InlineData(""", "endpoint": "blob.example:8443" """, "example.blob.example:8443")]
    [InlineData(""", "endpoint": "example.blob.example" """, "example.blob.example:443")]
    public void The_repository_gets_an_endpoint_egress_and_one_credential(string more, string server)
    {
        ClusterTopology topology = Compiled(Backup($$"""{ "azure": { {{Required}} {{more}} } }"""));

        Assert.Equal($"/orders in the container \"backups\" of {server}", Assert.Single(topology.Backup!.Repositories).Place);
        Assert.True(topology.HasRemoteRepository);
        SecretFile secret = Assert.Single(topology.Secrets, static s => s.Given);
        Assert.Equal(("backup-azure_credential", "HAPOSTGRES_BACKUP_AZURE_CREDENTIAL"), (secret.Target, secret.Variable));
    }

    [Theory]
    [InlineData("""{ "azure": { "account": "example" } }""", "\"container\"")]
    [InlineData("""{ "azure": { "account": "my-account", "container": "backups" } }""", "3 to 24 lowercase")]
    [InlineData("""{ "azure": { "account": "example", "container": "a--b" } }""", "single hyphens")]
    [InlineData($$"""{ "azure": { {{Required}}, "endpoint": "192.0.2.1" } }""", "a DNS name")]
    [InlineData($$"""{ "azure": { {{Required}}, "endpoint": "localhost" } }""", "the container itself")]
    [InlineData($$"""{ "host": "c", "azure": { {{Required}} } }""", "\"host\" and \"azure\"")]
    [InlineData($$"""{ "azure": { {{Required}} } }, { "name": "second", "azure": { {{Required}} } }""", "already uses")]
    [InlineData($$"""{ "azure": { {{Required}} } }, { "name": "second", "azure": { {{Required}}, "path": "/b" } }""", "lost together")]
    public void A_mistake_is_reported_once(string repositories, string message) =>
        Assert.Contains(message, Assert.Single(Compile(Backup(repositories)).Diagnostics).Message, StringComparison.Ordinal);

    [Fact]
    public void A_standby_cluster_gets_its_own_credential_and_ca_certificate()
    {
        ClusterTopology topology = Compile(Standby($$""" "azure": { {{Required}}, "ownAuthority": true } """)).Topology!;

        Assert.Equal("/primary", topology.StandbyOf!.Repository!.Source.Azure!.Path);
        Assert.Equal(
            ["upstream_credential", "upstream-ca.crt"],
            topology.Secrets.Where(static s => s.Repository == "upstream").Select(static s => s.Target)
        );
    }

    [Fact]
    public void A_standby_cluster_cannot_have_two_locations() =>
        Assert.Contains(
            Compile(Standby($$""" "azure": { {{Required}} }, "s3": { "bucket": "orders", "endpoint": "s3.example" } """)).Diagnostics,
            static d => d.Rule.Id == "HAPG9301"
        );

    private static string Backup(string repositories) => $$""", "backup": { "repositories": [{{repositories}}] }""";

    private static string Standby(string repository) => $$""", "standbyOf": { "cluster": "primary", "repository": { {{repository}} } }""";
}
