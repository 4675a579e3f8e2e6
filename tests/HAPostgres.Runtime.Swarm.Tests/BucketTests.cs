using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A cluster has one repository in a bucket and one on a host, and its standby cluster follows the bucket.</summary>
public class BucketTests
{
    private const string Service = "orders_backup-s3";

    private static readonly string[] s_hosts = ["node1", "node2"];

    [LongFact]
    public async Task A_bucket_supplies_a_standby_cluster_after_its_service_moves_and_after_a_restore()
    {
        ClusterTests.SkipUnlessWanted();
        await using ClusterPair pair = await ClusterPair.Boot();
        await using BucketServer bucket = await BucketServer.Start(pair.Lab.ThisMachine);
        pair.Declare("orders", 0, "", $$"""{{bucket.Repository}}, { "host": "node2" }""");
        pair.Declare("orders-dr", 10, $$""" "standbyOf": { "cluster": "orders", "repository": {{bucket.Repository}} } """);
        await bucket.WriteCredentials(pair.SecretsOf("orders"));
        await bucket.WriteCredentials(pair.SecretsOf("orders-dr"), ServiceNames.Upstream);
        (await pair.Run("orders", "up", "--yes")).Succeeded();
        await Sql.Execute(pair.Leader("orders"), "CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g");

        await BackUpToBothRepositories(pair);
        await MoveService(pair.Lab);
        await FollowRestoreAndPromote(pair);
    }

    private static async Task BackUpToBothRepositories(ClusterPair pair)
    {
        (await pair.Run("orders", "backup", "--full")).Succeeded();
        string output = (await pair.Run("orders", "backups", "--json")).Succeeded().Output;
        JsonArray backups = JsonNode.Parse(output[output.IndexOf('{')..(output.LastIndexOf('}') + 1)])!["backups"]!.AsArray();
        Assert.Equal(["backup-node2", "backup-s3"], backups.Select(static b => $"{b!["repository"]}").Distinct().Order());
        (await pair.Run("orders", "restore", "--verify")).Succeeded();
        (await pair.Run("orders", "verify")).Succeeded();
    }

    /// <summary>Kills the service's container on a host that accepts no new tasks.</summary>
    private static async Task MoveService(Lab lab)
    {
        string host = (await lab.Containers("node1", Service)).Length > 0 ? "node1" : "node2";
        (await lab.Docker("node1", "node", "update", "--availability", "pause", host)).Succeeded();
        (await lab.Docker(host, "kill", await lab.Container(host, Service))).Succeeded();
        await LabCluster.Until(
            async () => (await lab.Containers(s_hosts.Single(h => h != host), Service)).Length > 0,
            "the service did not move"
        );
        (await lab.Docker("node1", "node", "update", "--availability", "active", host)).Succeeded();
    }

    /// <summary>The standby cluster receives new rows only if the moved service writes WAL to the bucket.</summary>
    private static async Task FollowRestoreAndPromote(ClusterPair pair)
    {
        (await pair.Run("orders-dr", "up", "--yes")).Succeeded();
        (await pair.Run("orders", "restore-point", "half")).Succeeded();
        await Sql.Execute(pair.Leader("orders"), "INSERT INTO kept SELECT g FROM generate_series(1001, 2000) g");
        (await pair.Run("orders", "backup", "check")).Succeeded();
        await Rows("orders-dr", 2000);
        (await pair.Run("orders-dr", "verify")).Succeeded();

        // The standby cluster has already replayed the rows that this restore discards.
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
