using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(OnDeployedCluster.Name)]
public sealed class StatementClientTests(DeployedCluster cluster)
{
    [Fact]
    public async Task A_connection_that_broke_in_a_rollback_is_replaced()
    {
        string leader = cluster.ConnectionString(cluster.Topology.HAProxy.PrimaryPort);
        ClientOptions options = new(TimeSpan.FromMilliseconds(10));
        await using StatementClient client = StatementClient.Start(leader, options, ConflictAndBreak);

        await client.WaitFor(1, TimeSpan.FromMinutes(2));

        Assert.Equal(PostgresErrorCodes.SerializationFailure, client.Ledger.Failures.Keys.Single());
    }

    /// <summary>The first statement meets another transaction; PostgreSQL ends before the rollback, which reports nothing.</summary>
    private static int ConflictAndBreak(NpgsqlConnection connection, long id)
    {
        if (id == 1)
        {
            connection.Close();
            throw new PostgresException("could not serialize access", "ERROR", "ERROR", PostgresErrorCodes.SerializationFailure);
        }
        using NpgsqlCommand select = new("SELECT 1", connection);
        select.ExecuteScalar();
        return 0;
    }
}
