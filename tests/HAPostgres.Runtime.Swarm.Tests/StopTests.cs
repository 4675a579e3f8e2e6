using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The whole cluster is stopped while an application writes, and started again.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class StopTests(DeployedCluster cluster)
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(4);

    [LongFact]
    public async Task A_cluster_that_is_stopped_under_writes_comes_back_with_the_same_leader_and_every_acknowledged_row()
    {
        string leader = await cluster.LeaderHost();
        string pool = cluster.ConnectionString(cluster.Topology.PgBouncer.Port);
        await using MeasuringWriter writer = await MeasuringWriter.Start(pool);

        (await cluster.Swarm.Deploy("stop", "--confirm", cluster.Topology.Name)).Succeeded();

        string tasks = (await cluster.Swarm.Lab.Docker("node1", "ps", "--format", "{{.Names}}")).Succeeded().Output;
        Assert.DoesNotContain($"{cluster.Topology.Name}_", tasks, StringComparison.Ordinal);
        ShellResult deploy = await cluster.Swarm.Deploy("deploy", "--yes");
        Assert.Equal(1, deploy.ExitCode);
        Assert.Contains("is stopped, and 'deploy'", deploy.Output, StringComparison.Ordinal);
        ShellResult status = await cluster.Swarm.Deploy("status");
        Assert.Contains("'start'", status.Output, StringComparison.Ordinal);

        (await cluster.Swarm.Deploy("start")).Succeeded();

        Assert.Equal(leader, await cluster.LeaderHost());
        await writer.WaitForRows(20, s_bound);
        await writer.Stop();
        Assert.Empty(await writer.LostRows(pool));
        ShellResult plan = await cluster.Swarm.Deploy("plan");
        Assert.True(plan.ExitCode == 0, plan.Output);
    }

    [LongFact]
    public async Task An_SQL_file_reaches_the_server_and_runs_once()
    {
        string database = cluster.Topology.Postgres.Databases[0].Name;
        using ArtifactsVariant variant = ExampleSwarm.Variant(
            ("\"databases\": [{ ", "\"databases\": [{ \"sqlFiles\": [\"counted.sql\"], ")
        );
        Directory.CreateDirectory(Path.Combine(variant.Path, "sql"));
        await File.WriteAllTextAsync(
            Path.Combine(variant.Path, "sql", "counted.sql"),
            "CREATE TABLE counted (id int);\nINSERT INTO counted VALUES (1);\n",
            TestContext.Current.CancellationToken
        );

        ShellResult plan = await cluster.Swarm.Run(variant, "plan");
        Assert.Contains($"database {database} file counted.sql", plan.Output, StringComparison.Ordinal);
        (await cluster.Swarm.Run(variant, "deploy", "--yes")).Succeeded();
        (await cluster.Swarm.Run(variant, "deploy", "--yes")).Succeeded();

        await using NpgsqlConnection connection = new(
            new NpgsqlConnectionStringBuilder(cluster.ConnectionString(cluster.Topology.HAProxy.PrimaryPort))
            {
                Username = cluster.Topology.Postgres.Databases[0].Owner,
                Password = LabCluster.Variable($"ROLE_{cluster.Topology.Postgres.Databases[0].Owner.ToUpperInvariant()}_PASSWORD"),
                Database = database,
            }.ConnectionString
        );
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using NpgsqlCommand count = new("SELECT count(*) FROM hapostgres.sql_file WHERE file = 'counted.sql'", connection);
        Assert.Equal(1L, await count.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        (await cluster.Swarm.Deploy("deploy", "--yes")).Succeeded();
    }
}
