using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(OnDeployedCluster.Name)]
public sealed class FairPoolTests(DeployedCluster cluster)
{
    /// <summary>
    /// Both take as many connections as the generated connection string allows, and with session pooling an idle one is held.
    /// </summary>
    [LongFact]
    public async Task An_application_that_is_idle_takes_nothing_from_one_with_a_burst_of_requests()
    {
        await using NpgsqlDataSource idle = Application(),
            busy = Application();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Request(idle)));

        await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Request(busy)));
    }

    private NpgsqlDataSource Application()
    {
        RoleTopology role = cluster.Topology.Postgres.Roles[0];
        return new NpgsqlDataSourceBuilder(
            new NpgsqlConnectionStringBuilder(cluster.ConnectionString(cluster.Topology.PgBouncer.Port))
            {
                Username = role.Name,
                Password = LabCluster.Variable($"ROLE_{role.Name.ToUpperInvariant()}_PASSWORD"),
                Database = cluster.Topology.Postgres.Databases[0].Name,
                Pooling = true,
                LoadBalanceHosts = true,
                // Npgsql's own, for dozens of logins at once on a machine that carries all hosts. Who is locked out waits in its query.
                Timeout = 15,
                MaxPoolSize = cluster.Topology.PgBouncer.ClientPoolSize,
                ConnectionIdleLifetime = 15,
                ConnectionPruningInterval = 5,
            }.ConnectionString
        ).Build();
    }

    private static async Task Request(NpgsqlDataSource application)
    {
        await using NpgsqlCommand command = application.CreateCommand("SELECT pg_sleep(0.2)");
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
    }
}
