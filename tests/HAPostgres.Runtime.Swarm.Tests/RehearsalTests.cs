using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>
/// Disaster recovery is rehearsed on a second swarm, with the same manifest, secrets and bucket, while the first one runs.
/// </summary>
public sealed class RehearsalTests : IAsyncDisposable
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(10);

    private readonly Lab _lab = ExampleSwarm.NewLab();
    private readonly string _secrets = Directory.CreateTempSubdirectory("hapostgres-secrets-").FullName;
    private readonly List<ArtifactsVariant> _variants = [];

    [LongFact]
    public async Task A_rehearsal_writes_nothing_into_productions_archive_and_takes_it_over_once_production_is_gone()
    {
        ClusterTests.SkipUnlessWanted();
        await _lab.Up(2, new ExampleSwarm().Images);
        await using BucketServer bucket = await BucketServer.Start(_lab.ThisMachine);
        await Separate();
        Site production = Declare("node1", bucket),
            rehearsal = Declare("node2", bucket);

        await bucket.WriteCredentials(production.Secrets);
        (await production.Run("setup", "--yes")).Succeeded();
        (await production.Run("deploy", "--yes")).Succeeded();
        await Sql.Execute(production.Leader, "CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g");
        (await production.Run("backup")).Succeeded();
        (await production.Run("backup", "check")).Succeeded();

        await Shell.Run("cp", ["-a", $"{production.Secrets}/.", rehearsal.Secrets], s_bound);
        ShellResult restored = await rehearsal.Run("up", "--yes", "--new-swarm", "--restore", "orders");
        Assert.Contains("another cluster is writing", restored.Output, StringComparison.Ordinal);
        Assert.Equal("1000", await Sql.Scalar(rehearsal.Leader, "SELECT count(*) FROM kept"));
        await Sql.Execute(rehearsal.Leader, "INSERT INTO kept SELECT g FROM generate_series(1001, 2000) g");
        Assert.NotEqual(0, (await rehearsal.Run("backup")).ExitCode);
        Assert.Contains("archive belongs to a cluster in swarm", (await rehearsal.Run("doctor")).Output, StringComparison.Ordinal);

        await Sql.Execute(production.Leader, "INSERT INTO kept SELECT g FROM generate_series(1, 10) g");
        (await production.Run("backup", "check")).Succeeded();
        (await production.Run("restore", "--confirm", "orders")).Succeeded();
        Assert.Equal("1010", await Sql.Scalar(production.Leader, "SELECT count(*) FROM kept"));

        (await production.Run("remove", "--yes")).Succeeded();
        (await rehearsal.Run("backup", "take-over", "--confirm", "orders")).Succeeded();
        (await rehearsal.Run("backup", "check")).Succeeded();
        (await production.Run("deploy", "--yes")).Succeeded();
        Assert.Contains("archive belongs to a cluster in swarm", (await production.Run("doctor")).Output, StringComparison.Ordinal);
    }

    /// <summary>Of the lab's swarm of two hosts, each gets one of its own.</summary>
    private async Task Separate()
    {
        (await _lab.Docker("node1", "node", "demote", "node2")).Succeeded();
        (await _lab.Docker("node2", "swarm", "leave", "--force")).Succeeded();
        (await _lab.Docker("node2", "swarm", "init", "--advertise-addr", _lab.AddressOf("node2"))).Succeeded();
    }

    private Site Declare(string host, BucketServer bucket)
    {
        ArtifactsVariant variant = new(
            new ManifestFile(
                "cluster.hapg.json",
                $$"""
                {
                  "name": "orders",
                  "hosts": ["{{host}}"],
                  "postgres": { "parameters": { "shared_buffers": "64MB", "min_wal_size": "128MB", "max_wal_size": "512MB", "max_connections": 100 } },
                  "patroni": { "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
                  "etcd": { "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } } },
                  "pgbouncer": { "maxClientConnections": 500, "defaultPoolSize": 10, "minPoolSize": 0, "reservePoolSize": 0 },
                  "haproxy": { "maxConnections": 500 },
                  "backup": {
                    "repositories": [{{bucket.Repository}}],
                    "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } }
                  },
                  "objectives": { "recoveryPoint": "10s" },
                  "suppress": [{ "rule": "HAPG1006", "reason": "one host for each swarm" }]
                }
                """
            )
        );
        _variants.Add(variant);
        return new Site(_lab, host, variant, Directory.CreateDirectory(Path.Combine(_secrets, host)).FullName);
    }

    public async ValueTask DisposeAsync()
    {
        if (!LongTests.Wanted)
            return;
        _variants.ForEach(static v => v.Dispose());
        Directory.Delete(_secrets, recursive: true);
        await _lab.Down();
    }

    private sealed record Site(Lab Lab, string Host, ArtifactsVariant Variant, string Secrets)
    {
        /// <summary>As the monitor role in its own database.</summary>
        public string Leader =>
            new NpgsqlConnectionStringBuilder
            {
                Host = Lab.AddressOf(Host),
                Port = Variant.Topology.HAProxy.PrimaryPort,
                Username = "hapostgres",
                Password = File.ReadLines(Path.Combine(Secrets, ".env"))
                    .First(static l => l.StartsWith("HAPOSTGRES_MONITOR_PASSWORD=", StringComparison.Ordinal))
                    .Split('=', 2)[1],
                Database = "hapostgres",
                SslMode = SslMode.VerifyCA,
                RootCertificate = Path.Combine(Secrets, "tls", "ca.crt"),
                Timeout = 3,
                CommandTimeout = 10,
                Pooling = false,
            }.ConnectionString;

        public Task<ShellResult> Run(params string[] arguments) =>
            Shell.Run(
                "dotnet",
                Variant.Command(arguments),
                s_bound,
                new Dictionary<string, string> { ["DOCKER_HOST"] = Lab.EngineOf(Host), ["HAPOSTGRES_SECRETS"] = Secrets }
            );
    }
}
