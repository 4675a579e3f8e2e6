using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A standby cluster takes over after the cluster that it follows was restored to an earlier time.</summary>
public class RestoredPrimaryTests
{
    [LongFact]
    public async Task After_a_restore_of_its_primary_cluster_a_standby_cluster_copies_it_anew_and_is_promoted()
    {
        ClusterTests.SkipUnlessWanted();
        await using ClusterPair pair = await ClusterPair.Boot();
        await using BucketServer bucket = await BucketServer.Start(pair.Lab.ThisMachine);
        pair.Declare("orders", 0, "", bucket.Repository);
        pair.Declare("orders-dr", 10, $$""" "standbyOf": { "cluster": "orders", "repository": {{bucket.Repository}} } """);
        await bucket.WriteCredentials(pair.SecretsOf("orders"));
        await bucket.WriteCredentials(pair.SecretsOf("orders-dr"), ServiceNames.Upstream);
        (await pair.Run("orders", "up", "--yes")).Succeeded();
        await Sql.Execute(pair.Leader("orders"), "CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g");
        (await pair.Run("orders", "backup", "--full")).Succeeded();
        (await pair.Run("orders-dr", "up", "--yes")).Succeeded();
        (await pair.Run("orders", "restore-point", "half")).Succeeded();
        await Sql.Execute(pair.Leader("orders"), "INSERT INTO kept SELECT g FROM generate_series(1001, 2000) g");
        (await pair.Run("orders", "backup", "check")).Succeeded();
        await Rows("orders-dr", 2000);
        (await pair.Run("orders-dr", "verify")).Succeeded();

        // A mistake, which the standby cluster has replayed, too.
        (await pair.Run("orders", "restore", "--name", "half", "--confirm", "orders")).Succeeded();
        await Sql.Execute(pair.Leader("orders"), "INSERT INTO kept SELECT g FROM generate_series(5001, 5500) g");
        (await pair.Run("orders", "backup", "check")).Succeeded();
        foreach (string[] command in new[] { ["verify"], ["doctor"], ["promote", "--confirm", "orders"], new[] { "demote", "--yes" } })
        {
            ShellResult found = await pair.Run("orders-dr", command);
            Assert.NotEqual(0, found.ExitCode);
            Assert.Contains("'demote --discard-writes' for orders-dr", Words(found.Output), StringComparison.Ordinal);
        }
        Assert.Contains("NO (run 'doctor')", Words((await pair.Run("orders-dr", "status")).Output), StringComparison.Ordinal);

        (await pair.Run("orders-dr", "demote", "--discard-writes", "--confirm", "orders-dr")).Succeeded();
        await Rows("orders-dr", 1500);
        (await pair.Run("orders-dr", "verify")).Succeeded();

        (await pair.Run("orders", "remove", "--all-data", "--confirm", "DELETE ALL DATA")).Succeeded();
        (await pair.Run("orders-dr", "promote", "--confirm", "orders")).Succeeded();
        Assert.Equal("1500", await Sql.Scalar(pair.Leader("orders-dr"), "SELECT count(*) FROM kept"));
        await Sql.Execute(pair.Leader("orders-dr"), "INSERT INTO kept VALUES (6000)");
        (await pair.Run("orders-dr", "verify")).Succeeded();

        Task Rows(string cluster, int count) =>
            DeployedCluster.Until(
                async () => await Sql.Scalar(pair.Leader(cluster), "SELECT count(*) FROM kept") == $"{count}",
                $"{cluster} does not follow"
            );
    }

    // Tables and long messages are wrapped.
    private static string Words(string output) => string.Join(' ', output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
}
