using HAPostgres.InMemory;
using HAPostgres.Runtime.Proxies;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class PrivilegeTests
{
    [Fact]
    public void A_removal_without_effect_fails_every_deployment_until_it_takes_effect() =>
        VirtualTime.Run(static async clock =>
        {
            string member = Manifest("""{ "name": "app", "memberOf": ["pg_monitor"] }"""),
                plain = Manifest("\"app\"");
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, member, "a", "b", "c");
            cluster.Catalog.IgnoresObjectChanges = true;

            for (int attempt = 0; attempt < 2; attempt++)
            {
                DeployException failed = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(plain));
                Assert.Contains(
                    "still differs from the manifest: role app memberOf: pg_monitor -> none",
                    failed.Message,
                    StringComparison.Ordinal
                );
            }

            cluster.Catalog.IgnoresObjectChanges = false;
            await cluster.DeployAsync(plain);
        });

    [Theory]
    [InlineData("postgres", "odoo", true)]
    [InlineData("hapostgres", "odoo", true)]
    [InlineData("odoo", "odoo", false)]
    [InlineData("postgres", "postgres", false)]
    [InlineData("hapostgres", "hapostgres", false)]
    public void Psql_warns_a_privileged_role_in_the_database_of_another_role(string user, string database, bool warns) =>
        Assert.Equal(warns, PsqlSession.Caution(Example.Topology, user, database) is not null);

    private static string Manifest(string role) =>
        $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "roles": [{{role}}] } }""";
}
