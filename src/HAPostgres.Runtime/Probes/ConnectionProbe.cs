using System.Diagnostics;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Status;
using HAPostgres.Runtime.Swarm;
using Npgsql;

namespace HAPostgres.Runtime.Probes;

/// <summary>Times one query from this machine through each published port of each host.</summary>
internal static class ConnectionProbe
{
    public static async Task<IReadOnlyList<ConnectionStatus>> RunAsync(
        CommandContext context,
        IReadOnlyList<SwarmNode> nodes,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        // A pooler without a leader holds every login until this timeout.
        Database database = new(context) { ConnectLimit = ScaledLimit.Response(TimeSpan.FromSeconds(8)) };
        List<Task<ConnectionStatus>> tests = [];
        foreach (SwarmNode node in nodes.Where(static n => n.Ready))
        {
            if (node.Label($"{topology.LabelPrefix}pgbouncer") == "true")
                tests.Add(ConnectAsync(database, node, topology.PgBouncer.Port, cancel));
            if (node.Label($"{topology.LabelPrefix}haproxy") == "true")
            {
                tests.Add(ConnectAsync(database, node, topology.HAProxy.PrimaryPort, cancel));
                tests.Add(ConnectAsync(database, node, topology.HAProxy.ReplicasPort, cancel));
            }
        }
        return await Task.WhenAll(tests);
    }

    private static async Task<ConnectionStatus> ConnectAsync(Database database, SwarmNode node, int port, CancellationToken cancel)
    {
        string endpoint = $"{node.Hostname}:{port}";
        Stopwatch clock = Stopwatch.StartNew();
        try
        {
            await using NpgsqlConnection connection = await database.OpenAsync(node.Address, port, cancel);
            clock.Restart();
            bool replica = await Database.ScalarAsync<bool>(connection, "SELECT pg_is_in_recovery()", cancel);
            return new ConnectionStatus(endpoint, true, clock.Elapsed.TotalMilliseconds, replica ? "a replica" : "the leader");
        }
        catch (Exception e)
            when (!cancel.IsCancellationRequested && e is NpgsqlException or TimeoutException or IOException or OperationCanceledException)
        {
            return new ConnectionStatus(endpoint, false, null, database.Explain(e));
        }
    }
}
