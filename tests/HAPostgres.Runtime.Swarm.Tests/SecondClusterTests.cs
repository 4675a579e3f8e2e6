using HAPostgres.Client;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A second cluster receives the data of the first one, through a restore or through streaming replication.</summary>
public class SecondClusterTests
{
    [LongFact]
    public async Task A_cluster_is_restored_into_a_copy_and_then_changes_roles_with_its_standby_cluster()
    {
        ClusterTests.SkipUnlessWanted();
        await using ClusterPair pair = await ClusterPair.Boot();
        pair.Declare("orders", 0, "");
        (await pair.Run("orders", "up", "--yes")).Succeeded();

        await RestoreIntoCopyAsync(pair);
        await CreateStandbyAsync(pair);
        await RotatePasswordAsync(pair);
        await ChangeRolesAsync(pair);
    }

    /// <summary>The source keeps its data, and the copy keeps its own passwords.</summary>
    private static async Task RestoreIntoCopyAsync(ClusterPair pair)
    {
        pair.Declare("orders-copy", 20, "");
        await Sql.Execute(pair.Leader("orders"), "CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g");
        (await pair.Run("orders", "backup", "--full")).Succeeded();
        await Sql.Execute(pair.Leader("orders"), "INSERT INTO kept SELECT g FROM generate_series(1001, 1500) g");
        Guid before = await CommitAsync(pair, "orders");
        (await pair.Run("orders", "restore-point", "half")).Succeeded();
        Guid after = await CommitAsync(pair, "orders");
        await Sql.Execute(pair.Leader("orders"), "INSERT INTO kept SELECT g FROM generate_series(1501, 2000) g");
        (await pair.Run("orders", "backup", "check")).Succeeded();

        string[] restore = ["restore", "--name", "half", "--to", pair.ArtifactsOf("orders-copy"), "--confirm", "orders-copy"];
        ShellResult early = await pair.Run("orders", restore);
        Assert.Contains("Run 'setup' and 'deploy' for orders-copy first", early.Output, StringComparison.Ordinal);
        (await pair.Run("orders-copy", "up", "--yes")).Succeeded();
        (await pair.Run("orders", restore)).Succeeded();

        Assert.Equal("1500", await Sql.Scalar(pair.Leader("orders-copy"), "SELECT count(*) FROM kept"));
        Assert.Equal("2000", await Sql.Scalar(pair.Leader("orders"), "SELECT count(*) FROM kept"));
        await AssertOutcomesAsync(pair, "orders-copy", committed: before, not: after);
        // Its own repository takes its WAL, which is of another database cluster than the one that was deployed.
        (await pair.Run("orders-copy", "verify")).Succeeded();
        (await pair.Run("orders-copy", "remove", "--yes")).Succeeded();
        (await pair.Run("orders", "verify")).Succeeded();
    }

    private static async Task CreateStandbyAsync(ClusterPair pair)
    {
        // A smaller standby has the primary cluster's connection limits, which is no drift.
        pair.Declare("orders-dr", 10, Follows(pair, "orders", 5000), connections: 80);
        (await pair.Run("orders-dr", "up", "--yes")).Succeeded();
        (await pair.Run("orders-dr", "plan")).Succeeded();
        pair.Declare("orders-dr", 10, Follows(pair, "orders", 5000));
        (await pair.Run("orders-dr", "deploy", "--yes")).Succeeded();
        Assert.Equal("2000", await Sql.Scalar(pair.Leader("orders-dr"), "SELECT count(*) FROM kept"));
        PostgresException refused = await Assert.ThrowsAsync<PostgresException>(() =>
            Sql.Execute(pair.Leader("orders-dr"), "DROP TABLE kept")
        );
        Assert.Equal("25006", refused.SqlState);
        ShellResult tooEarly = await pair.Run("orders-dr", "promote", "--confirm", "orders");
        Assert.Contains("'demote' for orders first", tooEarly.Output, StringComparison.Ordinal);
    }

    private static async Task ChangeRolesAsync(ClusterPair pair)
    {
        pair.Declare("orders", 0, Follows(pair, "orders-dr", 5010));
        (await pair.Run("orders", "deploy", "--yes")).Succeeded();
        Guid token = await CommitAsync(pair, "orders");
        await using (MeasuringWriter writer = await MeasuringWriter.Start(pair.Leader("orders")))
        {
            await writer.WaitForRows(20, TimeSpan.FromMinutes(1));
            (await pair.Run("orders", "demote", "--yes")).Succeeded();
            await writer.Stop();
            (await pair.Run("orders-dr", "promote")).Succeeded();
            Assert.Empty(await writer.LostRows(pair.Leader("orders-dr")));
        }
        await AssertOutcomesAsync(pair, "orders-dr", committed: token, not: Guid.NewGuid());
        await Sql.Execute(pair.Leader("orders-dr"), "INSERT INTO kept SELECT g FROM generate_series(2001, 3000) g");
        await DeployedCluster.Until(
            async () => await Sql.Scalar(pair.Leader("orders"), "SELECT count(*) FROM kept") == "3000",
            "orders does not follow"
        );
        // Its replica reports the new timeline later than the leader.
        await DeployedCluster.Until(async () => (await pair.Run("orders", "verify")).ExitCode == 0, "orders is not verified");
        (await pair.Run("orders-dr", "verify")).Succeeded();
    }

    /// <summary>A standby member that restarts can log in at the primary cluster only with the new replication password.</summary>
    private static async Task RotatePasswordAsync(ClusterPair pair)
    {
        ShellResult primary = await pair.Run("orders", "secrets", "rotate", "replication_password", "--yes");
        Assert.Contains("'secrets rotate' for that cluster", primary.Succeeded().Output, StringComparison.Ordinal);
        (await pair.Run("orders-dr", "secrets", "rotate", "--yes")).Succeeded();
        ShellResult again = await pair.Run("orders-dr", "secrets", "rotate", "--yes");
        Assert.Contains("already has the passwords of orders", again.Succeeded().Output, StringComparison.Ordinal);
        (await pair.Run("orders-dr", "restart", "--yes")).Succeeded();
        (await pair.Run("orders-dr", "plan")).Succeeded();
    }

    /// <returns>The token of a unit of work that an application has committed.</returns>
    private static async Task<Guid> CommitAsync(ClusterPair pair, string cluster)
    {
        await using HAPostgresDataSource application = pair.Application(cluster);
        string transaction = await application.RunAsync(
            static (connection, cancel) => AskAsync<string>(connection, "SELECT pg_current_xact_id()::xid::text", cancel)
        );
        return await application.ReadAsync(
            (connection, cancel) =>
                AskAsync<Guid>(connection, $"SELECT token FROM hapostgres.outcome WHERE committed AND xmin = '{transaction}'", cancel)
        );
    }

    private static async Task<T> AskAsync<T>(NpgsqlConnection connection, string query, CancellationToken cancel)
    {
        await using NpgsqlCommand command = new(query, connection);
        return (T)(await command.ExecuteScalarAsync(cancel))!;
    }

    /// <summary>The cluster tells which transactions of the other one it has, and takes new ones.</summary>
    private static async Task AssertOutcomesAsync(ClusterPair pair, string cluster, Guid committed, Guid not)
    {
        await using HAPostgresDataSource application = pair.Application(cluster);
        Assert.True(await application.ResolveAsync(committed));
        Assert.False(await application.ResolveAsync(not));
        Assert.True(await application.ResolveAsync(await CommitAsync(pair, cluster)));
    }

    private static string Follows(ClusterPair pair, string cluster, int port)
    {
        (string one, string two) = (pair.Lab.AddressOf("node1"), pair.Lab.AddressOf("node2"));
        return $$"""
            "standbyOf": { "cluster": "{{cluster}}", "hosts": ["{{one}}", "{{two}}"], "port": {{port}}, "slot": "standby" }
            """;
    }
}
