using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A role and a database that come and go with the manifest while another one is written to.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class ObjectRemovalTests(DeployedCluster cluster)
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(4);

    [LongFact]
    public async Task What_leaves_the_manifest_is_dropped_once_nobody_uses_it()
    {
        using ArtifactsVariant more = ExampleSwarm.Variant(
            ("\"roles\": [", "\"roles\": [\"leaves\", "),
            ("\"databases\": [", "\"databases\": [{ \"name\": \"leaves\", \"owner\": \"leaves\" }, ")
        );
        string[] drop = ["deploy", "--drop", "--yes"];
        string pool = cluster.ConnectionString(cluster.Topology.PgBouncer.Port);
        await using MeasuringWriter writer = await MeasuringWriter.Start(pool);
        (await cluster.Swarm.Run(more, "setup", "--yes")).Succeeded();
        (await cluster.Swarm.Run(more, "deploy", "--yes")).Succeeded();
        string leaves = new NpgsqlConnectionStringBuilder(cluster.ConnectionString(cluster.Topology.HAProxy.PrimaryPort))
        {
            Username = "leaves",
            Password = LabCluster.Variable("ROLE_LEAVES_PASSWORD"),
            Database = "leaves",
        }.ConnectionString;

        ShellResult unnamed = await cluster.Swarm.Deploy(drop);
        Assert.Equal(9, unnamed.ExitCode);
        Assert.Contains("the role leaves and the database leaves (", unnamed.Output, StringComparison.Ordinal);
        await using (NpgsqlConnection connection = new(leaves))
        {
            await connection.OpenAsync(TestContext.Current.CancellationToken);
            ShellResult used = await cluster.Swarm.Deploy([.. drop, "--confirm", "leaves"]);
            Assert.Equal(1, used.ExitCode);
            Assert.Contains("the database leaves has 1 sessions (leaves)", used.Output, StringComparison.Ordinal);
            await using NpgsqlCommand still = new("SELECT count(*) FROM pg_roles WHERE rolname = 'leaves'", connection);
            Assert.Equal(1L, await still.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        }
        (await cluster.Swarm.Deploy([.. drop, "--confirm", "leaves"])).Succeeded();

        await writer.WaitForRows(10, s_bound);
        await writer.Stop();
        Assert.Empty(writer.Ledger.Failures);
        Assert.Empty(await writer.LostRows(pool));
        await using NpgsqlConnection monitor = new(pool);
        await monitor.OpenAsync(TestContext.Current.CancellationToken);
        await using NpgsqlCommand left = new(
            "SELECT (SELECT count(*) FROM pg_roles WHERE rolname = 'leaves') + (SELECT count(*) FROM pg_database WHERE datname = 'leaves')",
            monitor
        );
        Assert.Equal(0L, await left.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        Assert.Equal(0, (await cluster.Swarm.Deploy("plan")).ExitCode);
    }
}
