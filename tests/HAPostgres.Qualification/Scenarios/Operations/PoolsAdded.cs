using System.Text.Json.Nodes;
using Npgsql;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>A new role and database get their limits and a read pool without a restart, and 'doctor' names a limit that rejects.</summary>
internal sealed class PoolsAdded : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await Deploy(cluster, static m => m["pgbouncer"]!["readPools"] = true);
        string before = await Containers(cluster);

        await Deploy(cluster, static m =>
        {
            m["postgres"]!["roles"]!.AsArray().Add(JsonNode.Parse("""{ "name": "stock", "poolSize": 1, "connectionLimit": 4 }"""));
            m["postgres"]!["databases"]!.AsArray().Add(JsonNode.Parse("""{ "name": "stock", "owner": "stock", "connectionLimit": 30 }"""));
        });

        int port = cluster.Topology.PgBouncer.Port;
        string pooled = cluster.Login("stock", port),
            direct = cluster.Login("stock", cluster.Topology.HAProxy.PrimaryPort);
        foreach (string host in LiveCluster.Hosts)
        {
            NpgsqlConnectionStringBuilder reads = new(pooled)
            {
                Host = $"{cluster.Lab.AddressOf(host)}:{port}",
                Database = "stock_replicas",
            };
            await Sql.Execute(reads.ConnectionString, "SELECT 1 / pg_is_in_recovery()::int");
            Assert.Matches(@"(?m)^stock = pool_size=1 .*max_user_connections=1", await Limits(cluster, host));
        }

        Assert.False(await Opens(direct, 5));
        Assert.Matches("rejected .* at the limit of role stock [(]connectionLimit[)]", (await cluster.TryHapg("doctor")).Output);
        await Deploy(cluster, static m => m["postgres"]!["roles"]!.AsArray()[^1]!["connectionLimit"] = 20);
        Assert.True(await Opens(direct, 5));
        Assert.Equal(before, await Containers(cluster));
    }

    private static async Task Deploy(LiveCluster cluster, Action<JsonNode> change)
    {
        await cluster.Edit(change);
        await cluster.Hapg("deploy", "--yes");
    }

    private static Task<string> Containers(LiveCluster cluster) =>
        cluster.Bash("for host in $hosts; do on $host docker ps --quiet --filter label=com.docker.stack.namespace=orders; done | sort");

    private static Task<string> Limits(LiveCluster cluster, string host) =>
        cluster.Bash($"on {host} docker exec $(on {host} docker ps --quiet --filter name=orders_pgbouncer) cat /run/pgbouncer/limited.ini");

    private static async Task<bool> Opens(string login, int count)
    {
        NpgsqlConnection[] connections = [.. Enumerable.Range(0, count).Select(_ => new NpgsqlConnection($"{login};Pooling=false"))];
        try
        {
            foreach (NpgsqlConnection connection in connections)
                await connection.OpenAsync();
            return true;
        }
        catch (NpgsqlException error) when ($"{error}".Contains(PostgresErrorCodes.TooManyConnections, StringComparison.Ordinal))
        {
            return false;
        }
        finally
        {
            foreach (NpgsqlConnection connection in connections)
                await connection.DisposeAsync();
        }
    }
}
