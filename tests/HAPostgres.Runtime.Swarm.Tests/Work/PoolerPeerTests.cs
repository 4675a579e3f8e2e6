using System.Net;
using System.Net.Sockets;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster.Work;

[Collection(OnDeployedCluster.Name)]
public sealed class PoolerPeerTests(DeployedCluster cluster)
{
    private const string Sleep = "SELECT pg_sleep(120) AS canceled_through_a_peer";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The relay acts like a name with several addresses: each connection reaches another host.</summary>
    [Fact]
    public async Task A_cancel_request_that_reaches_another_pooler_is_forwarded()
    {
        Target pool = Target.PortsOf(cluster).Single(p => p.Port == cluster.Topology.PgBouncer.Port);
        using TcpListener relay = new(IPAddress.Loopback, 0);
        relay.Start();
        Task session = Relay(relay, pool.Hosts[0], pool.Port);
        NpgsqlConnectionStringBuilder settings = new(ConnectionStrings.Npgsql(pool))
        {
            Host = $"{relay.LocalEndpoint}",
            SslMode = SslMode.VerifyCA,
            Pooling = false,
            Timeout = 60,
            CommandTimeout = 0,
            CancellationTimeout = 0,
        };
        await using NpgsqlConnection connection = new(settings.ConnectionString);
        await connection.OpenAsync(Cancel);
        await using NpgsqlCommand sleep = new(Sleep, connection);
        Task<int> sleeping = sleep.ExecuteNonQueryAsync(Cancel);
        string running = $"SELECT count(*) FROM pg_stat_activity WHERE query = '{Sleep}' AND wait_event = 'PgSleep'";
        await LabCluster.Until(async () => await pool.Run(running) == "1", "The statement did not start.");

        Task request = Relay(relay, pool.Hosts[1], pool.Port);
        sleep.Cancel();

        Exception error = await Assert.ThrowsAnyAsync<Exception>(() => sleeping);
        Assert.Equal(PostgresErrorCodes.QueryCanceled, Assert.IsType<PostgresException>(error.GetBaseException()).SqlState);
        await connection.CloseAsync();
        await Task.WhenAll(session, request);
    }

    /// <summary>Forwards the next connection until either side closes it.</summary>
    private static async Task Relay(TcpListener relay, string host, int port)
    {
        using TcpClient client = await relay.AcceptTcpClientAsync(Cancel);
        using TcpClient server = new();
        await server.ConnectAsync(host, port, Cancel);
        await Task.WhenAny(
            client.GetStream().CopyToAsync(server.GetStream(), Cancel),
            server.GetStream().CopyToAsync(client.GetStream(), Cancel)
        );
    }
}
