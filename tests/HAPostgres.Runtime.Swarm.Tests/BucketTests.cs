using System.Text.Json;

namespace HAPostgres.Cluster;

/// <summary>A cluster with one repository on a host and one in a bucket.</summary>
public class BucketTests
{
    private static readonly string[] s_hosts = ["node1", "node2", "node3"];

    [LongFact]
    public async Task Both_repositories_receive_backups_and_the_buckets_service_moves_to_another_host()
    {
        ClusterTests.SkipUnlessWanted();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        await using BucketServer bucket = await BucketServer.Start(swarm.Lab.ThisMachine);
        string both = Manifest($$"""{ "host": "node3" }, {{bucket.Repository}}""");
        await bucket.WriteCredentials(ExampleSwarm.Secrets);
        (await swarm.Run(both, "up", "--yes")).Succeeded();
        await swarm.UntilBackedUp(both, "backup-node3");
        await swarm.UntilBackedUp(both, "backup-s3");
        string leader = swarm.ConnectionString(5000, s_hosts);
        (await swarm.Run(both, "backup")).Succeeded();
        (await swarm.Run(both, "backup", "check")).Succeeded();
        (await swarm.Run(both, "restore", "--verify")).Succeeded();
        (await swarm.Run(both, "verify")).Succeeded();

        await MoveService(swarm, both, leader);
        (await swarm.Run(both, "backup", "check")).Succeeded();
    }

    /// <summary>The host on which the bucket's service runs takes no tasks any more.</summary>
    private static async Task MoveService(ManifestSwarm swarm, string manifest, string leader)
    {
        string host = await HostOfService(swarm);
        (await swarm.Lab.Docker("node1", "node", "update", "--availability", "drain", host)).Succeeded();
        await DeployedCluster.Until(
            async () => await HostOfService(swarm) is { Length: > 0 } now && now != host,
            "the service did not move"
        );
        // The leader closes a WAL file every ten seconds while something is written.
        string before = await LastInBucket(swarm, manifest);
        await DeployedCluster.Until(
            async () =>
            {
                await Sql.Execute(leader, "CREATE TABLE IF NOT EXISTS moved (t timestamptz); INSERT INTO moved SELECT now()");
                return string.CompareOrdinal(await LastInBucket(swarm, manifest), before) > 0;
            },
            "nothing arrives in the bucket any more"
        );
        (await swarm.Lab.Docker("node1", "node", "update", "--availability", "active", host)).Succeeded();
        await DeployedCluster.Until(async () => (await swarm.Run(manifest, "status")).ExitCode == 0, "the host's members do not come back");
    }

    /// <summary>The newest WAL file in the bucket, without its timeline.</summary>
    private static async Task<string> LastInBucket(ManifestSwarm swarm, string manifest)
    {
        ShellResult result = await swarm.Run(manifest, "backups", "--json");
        int begin = result.Output.IndexOf('{', StringComparison.Ordinal);
        using JsonDocument document = JsonDocument.Parse(result.Output[begin..(result.Output.LastIndexOf('}') + 1)]);
        return document.RootElement.TryGetProperty("archives", out JsonElement archives)
            ? archives
                .EnumerateArray()
                .Where(static a => a.GetProperty("repository").GetString() == "backup-s3")
                .Select(static a => a.GetProperty("last").GetString()![8..])
                .FirstOrDefault("")
            : "";
    }

    private static async Task<string> HostOfService(ManifestSwarm swarm) =>
        (
            await swarm.Lab.Docker(
                "node1",
                "service",
                "ps",
                "--filter",
                "desired-state=running",
                "--format",
                "{{if eq (slice .CurrentState 0 7) \"Running\"}}{{.Node}}{{end}}",
                "orders_backup-s3"
            )
        )
            .Succeeded()
            .Output.Trim();

    private static string Manifest(string repositories) =>
        $$"""
            {
              "name": "orders",
              "hosts": ["node1", "node2", "node3"],
              "postgres": { "parameters": { "shared_buffers": "64MB", "min_wal_size": "128MB", "max_wal_size": "512MB", "max_connections": 100 } },
              "patroni": { "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
              "etcd": { "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } } },
              "pgbouncer": { "maxClientConnections": 500, "defaultPoolSize": 10, "minPoolSize": 0, "reservePoolSize": 0 },
              "haproxy": { "maxConnections": 500 },
              "backup": {
                "repositories": [{{repositories}}],
                "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } }
              },
              "objectives": { "recoveryPoint": "10s" }
            }
            """;
}
