using HAPostgres.InMemory;
using HAPostgres.Runtime.Membership;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Rollout;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>No deployment takes a package out of the image that a database still needs.</summary>
public class LostPackageTests
{
    /// <summary>Starts of PostgreSQL: two of each member, and one of the leader after its switchover.</summary>
    private const int RolledOut = 7;

    private const string Vector = """ "extensions": ["vector"] """;
    private const string Swedish = """ "locale": "sv_SE.UTF-8" """;
    private const string Plain = """ "extensions": [] """;

    [Theory]
    [InlineData(Vector, Plain, "the extension vector, which is in use in tenant 1", "tenant 1", "extension", "vector")]
    [InlineData(Swedish, Vector, "the locale sv_SE.UTF-8, which is in use in app", "app", "locale", "sv_SE.UTF-8")]
    // The package of another one brought it.
    [InlineData(""" "extensions": ["pgrouting"] """, Plain, "the extension postgis", "app", "extension", "postgis")]
    public void What_a_database_uses_stays_in_the_image(string before, string after, string refusal, params string[] use) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Manifest(before), "a", "b", "c");
            cluster.PackageUse = Uses(use);

            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(Manifest(after), Unchecked));

            Assert.Contains(refusal, refused.Message, StringComparison.Ordinal);
            Assert.Equal(3, cluster.Patroni.Starts.Count);
        });

    [Theory]
    [InlineData(Vector, Plain, "app", "extension", "hstore")]
    [InlineData(Vector, Plain, "app", "locale", "C.UTF-8")]
    [InlineData(Vector, Swedish, "app", "locale", "de_DE")]
    [InlineData(""" "extensions": ["vector", "hypopg"] """, Vector, "app", "extension", "vector")]
    [InlineData(Plain, Vector)]
    public void What_no_database_uses_leaves_it(string before, string after, params string[] use) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Manifest(before), "a", "b", "c");
            cluster.PackageUse = Uses(use);

            await cluster.DeployAsync(Manifest(after));

            Assert.Equal(RolledOut, cluster.Patroni.Starts.Count);
        });

    [Fact]
    public void A_look_that_fails_does_not_say_that_nothing_is_used() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Manifest(Vector), "a", "b", "c");
            cluster.PackageUse = JobAnswer.Failure("too many connections");

            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(Manifest(Plain)));
            Assert.Matches("postgresql-17-pgvector.*Could not check.*too many connections", refused.Message);
            Assert.Equal(3, cluster.Patroni.Starts.Count);

            await cluster.DeployAsync(Manifest(Plain), Unchecked);
            Assert.Equal(RolledOut, cluster.Patroni.Starts.Count);
        });

    [Fact]
    public void An_image_of_the_users_own_is_not_judged() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Manifest(Vector), "a", "b", "c");
            cluster.PackageUse = Uses("app", "extension", "vector");

            await cluster.DeployAsync(Manifest(Vector, """ "image": "orders/postgres:1" """));

            Assert.Equal(RolledOut, cluster.Patroni.Starts.Count);
        });

    private static JobAnswer Uses(params string[] use) =>
        use is [var database, var kind, var name]
            ? JobAnswer.Of(new PackageUse[] { new(database, kind, name) })
            : JobAnswer.Failure("this job must not run");

    private static DeployOptions Unchecked => new() { Unchecked = true, Data = new DataDeletion(false, ["orders"]) };

    private static string Manifest(string database, string patroni = "") =>
        $$"""
            {
              "name": "orders", "hosts": ["a", "b", "c"], "patroni": { {{patroni}} },
              "postgres": { "databases": [{ "name": "app", {{database}} }] }
            }
            """;
}
