using System.Text.Json.Nodes;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>A cluster with backups and transaction pooling, for the benchmarks of upgrades and imports.</summary>
internal sealed class SizedCluster(ManifestSwarm swarm)
{
    public static string[] Confirmed { get; } = ["--yes", "--confirm", "orders"];

    public JsonNode Manifest { get; } =
        JsonNode.Parse(
            """
            {
              "name": "orders",
              "hosts": ["node1", "node2", "node3"],
              "postgres": {
                "roles": ["shop", "baseline"],
                "databases": [{ "name": "shop", "owner": "shop" }, { "name": "baseline", "owner": "baseline" }],
                "parameters": {
                  "shared_buffers": "64MB", "min_wal_size": "128MB", "max_wal_size": "512MB", "max_connections": 100,
                  "wal_level": "logical", "max_locks_per_transaction": 256
                }
              },
              "patroni": { "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
              "pgbouncer": {
                "poolMode": "transaction", "queryWaitTimeout": "300s",
                "maxClientConnections": 500, "defaultPoolSize": 10, "minPoolSize": 0, "reservePoolSize": 0
              },
              "haproxy": { "maxConnections": 500 },
              "backup": { "repositories": [{ "host": "node3" }] },
              "objectives": { "recoveryPoint": "10s" }
            }
            """
        )!;

    public string Image => ManifestCompiler.Compile(new("cluster.hapg.json", $"{Manifest}")).Topology!.Patroni.Image;

    public async Task<string> RunAsync(params string[] arguments) => (await swarm.Run($"{Manifest}", arguments)).Succeeded().Output;

    /// <summary>Prints the longest time without an acknowledged write during a command.</summary>
    public async Task MeasurePauseAsync(string title, string connectionString, params string[] command)
    {
        await using MeasuringWriter writer = await MeasuringWriter.Start($"{connectionString};Command Timeout=300");
        await RunAsync([.. command, .. Confirmed]);
        await writer.WaitForRows(5, TimeSpan.FromMinutes(1));
        await writer.Stop();
        Console.WriteLine($"{title}: longest gap {writer.LongestGap.TotalSeconds:0.00} s, {writer.Failed} failed statements");
    }
}
