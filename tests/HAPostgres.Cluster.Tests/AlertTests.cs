using HAPostgres.Runtime;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Prometheus and Alertmanager of the stack, on a swarm where no container finds a host by its name.</summary>
[Trait("Category", "Cluster")]
public class AlertTests
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(5);

    private static readonly string[] s_hosts = ["node1", "node2", "node3"];

    private const string Manifest = """
        {
          "name": "orders",
          "hosts": ["node1", "node2", "node3"],
          "postgres": { "parameters": { "shared_buffers": "64MB", "min_wal_size": "128MB", "max_wal_size": "512MB", "max_connections": 100 } },
          "patroni": { "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
          "etcd": { "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } } },
          "pgbouncer": { "maxClientConnections": 500, "defaultPoolSize": 5, "minPoolSize": 0, "reservePoolSize": 0 },
          "haproxy": { "maxConnections": 500 },
          "backup": {
            "repositories": [{ "host": "node3" }],
            "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } }
          },
          "monitoring": { "prometheus": "node3" },
          "objectives": { "recoveryPoint": "10s" }
        }
        """;

    [Fact]
    public async Task A_leader_that_ends_is_told_of_until_it_is_back_and_nothing_else_is()
    {
        ClusterTests.SkipUnlessLongWanted("takes a swarm of its own and ten minutes");
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        ClusterTopology topology = ManifestCompiler.Compile(new ManifestFile("cluster.hapg.json", Manifest)).Topology!;
        await swarm.Lab.Load([topology.Monitoring!.Image, topology.Monitoring.Prometheus!.Image]);
        (await swarm.Run(Manifest, "up", "--yes")).Succeeded();
        (await swarm.Run(Manifest, "verify")).Succeeded();
        using StackPrometheus prometheus = new(swarm.Lab.AddressOf("node1"), topology.HAProxy);
        // Proxy and host on three hosts, pooler, PostgreSQL, Patroni and etcd, and a repository.
        await LabCluster.Until(async () => (await prometheus.AskAsync("up == 1")).Count == 19, "not every target answers");
        await LabCluster.Until(
            async () => (await prometheus.AskAsync("hapostgres_backup_end_time_seconds")).Count > 0,
            "the first backup does not end"
        );
        Assert.Empty(await prometheus.ToldAsync());

        string leader = $"patroni-{await swarm.LeaderHost(s_hosts)}";
        await Scale(0);
        string[] told = await ToldAsync(static alerts => alerts.Length > 0);
        Assert.Equal([$"PostgresNotSeen {leader}"], told);
        await Scale(1);
        Assert.Empty(await ToldAsync(static alerts => alerts.Length == 0));

        async Task Scale(int tasks) =>
            (await swarm.Lab.Docker("node1", "service", "scale", "--detach", $"orders_{leader}={tasks}")).Succeeded();

        async Task<string[]> ToldAsync(Func<string[], bool> enough)
        {
            string[] alerts = [];
            await Wait.UntilAsync(
                TimeProvider.System,
                s_bound,
                async () => enough(alerts = await prometheus.ToldAsync()),
                TestContext.Current.CancellationToken
            );
            return alerts;
        }
    }
}
