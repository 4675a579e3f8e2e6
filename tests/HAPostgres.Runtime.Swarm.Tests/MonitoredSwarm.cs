using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A cluster with all that can watch it, on a swarm of its own where no container finds a host by its name.</summary>
public sealed class MonitoredSwarm : IAsyncLifetime
{
    public const string Name = "on a monitored swarm";

    internal const string Manifest = """
        {
          "name": "orders",
          "hosts": ["node1", "node2", "node3"],
          "postgres": {
            "parameters": {
              "shared_buffers": "64MB", "min_wal_size": "128MB", "max_wal_size": "512MB", "max_connections": 100,
              "max_slot_wal_keep_size": "512MB"
            }
          },
          "patroni": { "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
          "etcd": {
            "quotaBackend": "64MB",
            "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } }
          },
          "pgbouncer": { "maxClientConnections": 500, "defaultPoolSize": 5, "minPoolSize": 0, "reservePoolSize": 0 },
          "haproxy": { "maxConnections": 500 },
          "backup": {
            "repositories": [{ "host": "node3" }],
            "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } }
          },
          "monitoring": { "statusPage": true, "prometheus": { "host": "node3", "grafana": "127.0.0.1:1/hapostgres/test-grafana-stand-in:1" } },
          "objectives": { "recoveryPoint": "10s" }
        }
        """;

    private ManifestSwarm? _swarm;
    private StackPrometheus? _prometheus;
    private bool _reusable;

    internal static string[] Hosts { get; } = ["node1", "node2", "node3"];

    internal static ClusterTopology Topology { get; } = ManifestCompiler.Compile(new ManifestFile("cluster.hapg.json", Manifest)).Topology!;

    internal static string Repository => Topology.Backup!.Repositories[0].Directory!;

    /// <summary>The manifest with which commands run.</summary>
    internal string Deployed { get; set; } = Manifest;

    internal ManifestSwarm Swarm => _swarm!;

    /// <summary>By the proxy of its own host.</summary>
    internal StackPrometheus Prometheus => _prometheus!;

    public ValueTask InitializeAsync() => default;

    /// <summary>Waits until the cluster is healthy and every target is scraped.</summary>
    /// <param name="damages">The test does not repair the cluster, so the next test gets a new one.</param>
    internal async Task Ready(bool damages = false)
    {
        ClusterTests.SkipUnlessWanted();
        if (!_reusable)
            await Boot();
        _reusable = false;
        await UntilHealthy();
        // Proxy and host on three hosts, pooler, PostgreSQL, Patroni and etcd, and a repository.
        await UntilSeries("up == 1", 19);
        await UntilSeries("hapostgres_backup_end_time_seconds", 2);
        _reusable = !damages;
    }

    private async Task Boot()
    {
        await DisposeAsync();
        MonitoringTopology monitoring = Topology.Monitoring!;
        string grafana = monitoring.Prometheus!.Grafana!.Image;
        string[] build = ["build", "--build-arg", $"BASE={Topology.Patroni.Image}", "--tag", grafana, "tests/lab/grafana-stand-in"];
        (await Shell.Run("docker", build, TimeSpan.FromMinutes(5))).Succeeded();
        _swarm = await ManifestSwarm.Boot(3, monitoring.Image, monitoring.Prometheus.Image, monitoring.StatusPage!.Image, grafana);
        // A disk of its own, which can be filled.
        await On("node3", $"mkdir -p {Repository} && mount -t tmpfs -o size=2g none {Repository}");
        await Run("up", "--yes");
        _prometheus = new(_swarm.Lab.AddressOf("node3"), Topology.HAProxy);
    }

    internal async Task Run(params string[] arguments) => (await Swarm.Run(Deployed, arguments)).Succeeded();

    internal async Task Docker(params string[] arguments) => (await Swarm.Lab.Docker("node3", arguments)).Succeeded();

    internal async Task On(string host, string script) => (await Swarm.Lab.Exec(host, "bash", "-ec", script)).Succeeded();

    /// <summary>Runs a script in the container that a service has on a host.</summary>
    internal async Task<string> In(string host, string service, string script) =>
        (await Swarm.Lab.Docker(host, "exec", await Swarm.Lab.Container(host, $"orders_{service}"), "bash", "-ec", script))
            .Succeeded()
            .Output;

    internal Task UntilSeries(string expression, int count) =>
        LabCluster.Until(async () => (await Prometheus.AskAsync(expression)).Count == count, $"{expression} has not {count} series");

    /// <summary>The alerts that have fired within an hour.</summary>
    internal async Task<IEnumerable<string>> FiredAsync() =>
        (await Prometheus.AskAsync("max_over_time(ALERTS{alertstate=\"firing\"}[1h])")).Select(static a => a.ToJsonString());

    internal Task UntilHealthy() => new LabCluster(Swarm.Lab, Topology).WaitUntilHealthy(TimeSpan.FromMinutes(4));

    public async ValueTask DisposeAsync()
    {
        _prometheus?.Dispose();
        if (_swarm is not null)
            await _swarm.DisposeAsync();
        (_prometheus, _swarm) = (null, null);
    }
}

[CollectionDefinition(MonitoredSwarm.Name)]
public sealed class OnMonitoredSwarm : ICollectionFixture<MonitoredSwarm>;
