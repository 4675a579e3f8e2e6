using System.Globalization;
using HAPostgres.Client;
using Npgsql;

namespace HAPostgres.Cluster;

/// <summary>Several clusters on one swarm of two hosts, each with its own secrets, as one operator has them.</summary>
internal sealed class ClusterPair : IAsyncDisposable
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(10);

    private readonly ExampleSwarm _swarm = new();
    private readonly string _configuration = Directory.CreateTempSubdirectory("hapostgres-config-").FullName;
    private readonly Dictionary<string, ArtifactsVariant> _variants = [];

    public Lab Lab => _swarm.Lab;

    public static async Task<ClusterPair> Boot()
    {
        ClusterPair pair = new();
        await pair.Lab.Up(2, pair._swarm.Images);
        return pair;
    }

    /// <param name="shift">Added to each published port, so that clusters fit beside each other.</param>
    /// <param name="more">Further settings.</param>
    /// <param name="repository">Of its backups.</param>
    public void Declare(string name, int shift, string more, string repository = """{ "host": "node2" }""", int connections = 100) =>
        _variants[name] = new ArtifactsVariant(
            new ManifestFile(
                "cluster.hapg.json",
                $$"""
                {
                  "name": "{{name}}",
                  "hosts": ["node1", "node2"],
                  "postgres": { "parameters": {
                    "shared_buffers": "64MB", "min_wal_size": "128MB", "max_wal_size": "512MB", "max_connections": {{connections}} } },
                  "patroni": {
                    "dataDirectory": "/var/lib/{{name}}",
                    "slots": [{ "name": "standby" }],
                    "synchronousModeStrict": true,
                    "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } }
                  },
                  "etcd": {
                    "members": [{ "host": "node1" }],
                    "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } }
                  },
                  "pgbouncer": { "port": {{6432
                    + shift}}, "maxClientConnections": 500, "defaultPoolSize": 10, "minPoolSize": 0, "reservePoolSize": 0 },
                  "haproxy": { "primaryPort": {{5000 + shift}}, "replicasPort": {{5001 + shift}}, "statsPort": {{7000
                    + shift}}, "maxConnections": 500 },
                  "backup": {
                    "repositories": [{{repository}}],
                    "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } }
                  },
                  "objectives": { "recoveryPoint": "10s" }{{(more.Length > 0 ? $", {more}" : "")}}
                }
                """
            )
        );

    /// <summary>The directory of a cluster's rendered files.</summary>
    public string ArtifactsOf(string name) => _variants[name].Path;

    /// <summary>The directory of a cluster's passwords and certificates.</summary>
    public string SecretsOf(string name) => Path.Combine(_configuration, "hapostgres", name);

    public Task<ShellResult> Run(string name, params string[] arguments) =>
        Shell.Run(
            "dotnet",
            _variants[name].Command(arguments),
            s_bound,
            new Dictionary<string, string>
            {
                ["DOCKER_HOST"] = Lab.EngineOf("node1"),
                ["XDG_CONFIG_HOME"] = _configuration,
                ["HAPOSTGRES_SECRETS"] = "",
            }
        );

    /// <summary>As the monitor role in its own database, at the port for the leader.</summary>
    public string Leader(string name) => Leader(name, "hapostgres", "HAPOSTGRES_MONITOR_PASSWORD");

    /// <summary>An application on HAPostgres.Client, with the role and the database that a manifest has by default.</summary>
    public HAPostgresDataSource Application(string name)
    {
        ClusterTopology topology = _variants[name].Topology;
        return new(
            new(topology, "app", new("app"), RecoveryEstimate.Of(topology).HostLost),
            new() { ConnectionString = Leader(name, "app", "ROLE_APP_PASSWORD") }
        );
    }

    private string Leader(string name, string role, string variable)
    {
        string secrets = SecretsOf(name);
        int port = _variants[name].Topology.HAProxy.PrimaryPort;
        return new NpgsqlConnectionStringBuilder
        {
            Host = string.Create(CultureInfo.InvariantCulture, $"{Lab.AddressOf("node1")}:{port},{Lab.AddressOf("node2")}:{port}"),
            Username = role,
            Password = File.ReadLines(Path.Combine(secrets, ".env"))
                .First(l => l.StartsWith($"{variable}=", StringComparison.Ordinal))
                .Split('=', 2)[1],
            Database = role,
            SslMode = SslMode.VerifyFull,
            RootCertificate = Path.Combine(secrets, "tls", "ca.crt"),
            Timeout = 3,
            CommandTimeout = 10,
            Pooling = false,
        }.ConnectionString;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ArtifactsVariant variant in _variants.Values)
            variant.Dispose();
        Directory.Delete(_configuration, recursive: true);
        await Lab.Down();
    }
}
