using System.Diagnostics;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A cluster with the database "shop" of 100 MB, and 49 other tenants. The manifest declares none of them.</summary>
internal sealed class TenantLab(ManifestSwarm swarm, string repository)
{
    public static readonly string[] Others = [.. Enumerable.Range(1, 49).Select(static n => $"tenant_{n}")];

    public string Manifest { get; } =
        $$"""
            {
              "name": "orders",
              "hosts": ["node1", "node2", "node3"],
              "postgres": {
                "parameters": { "shared_buffers": "128MB", "min_wal_size": "128MB", "max_wal_size": "1GB", "max_connections": 300 }
              },
              "patroni": { "resources": { "limits": { "cpus": 2, "memory": "4GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
              "etcd": { "resources": { "reservations": { "cpus": 0.05, "memory": "32MB" } } },
              "pgbouncer": { "maxClientConnections": 500, "defaultPoolSize": 5, "minPoolSize": 0, "reservePoolSize": 0 },
              "haproxy": { "maxConnections": 500 },
              "backup": { "repositories": [{{repository}}], "resources": { "reservations": { "cpus": 0.05, "memory": "32MB" } } }
            }
            """;

    /// <summary>100 MB with the indexes.</summary>
    public const string Invoices = """
        CREATE TABLE invoices AS SELECT id, id % 1000 AS customer, repeat(md5(id::text), 6) AS body FROM generate_series(1, 380000) id;
        ALTER TABLE invoices ADD PRIMARY KEY (id);
        CREATE INDEX ON invoices (customer)
        """;

    public async Task Deploy(string repositoryName)
    {
        await Run("up", "--yes");
        await DeployedCluster.Until(async () => (await BackupTests.Backups(swarm, Manifest, repositoryName)).Length > 0, "no first backup");
        string[] all = ["shop", .. Others];
        await Admin([
            .. all.SelectMany(static t =>
                new[] { $"CREATE ROLE {t} LOGIN PASSWORD 'tenant'", $"CREATE DATABASE {t} OWNER {t} STRATEGY FILE_COPY" }
            ),
        ]);
        foreach (string tenant in all)
            await BackupTests.Execute(Login(tenant), "CREATE TABLE events (at timestamptz)");
        await BackupTests.Execute(Login("shop"), Invoices);
        await Run("backup");
    }

    public async Task<string> Run(params string[] arguments)
    {
        ShellResult result = await swarm.Run(Manifest, arguments);
        TestContext.Current.TestOutputHelper!.WriteLine($"$ {string.Join(' ', arguments.Take(9))}\n{result.Output}");
        return result.Succeeded().Output;
    }

    public async Task<string> Admin(params string[] statements) =>
        await OnLeader(["psql", "-XAtq", "--set=ON_ERROR_STOP=1", .. statements.Select(static s => $"--command={s}")]);

    public Task<string> Now() => Admin("SELECT clock_timestamp()");

    public Task<string> Dump(string database) => Shell($"pg_dump {database} | grep -v 'restrict ' | sort --buffer-size=300M | sha256sum");

    public Task<string> Shell(string script) => OnLeader("bash", "-o", "pipefail", "-c", script);

    public string Login(string tenant, string? database = null, int port = 5000, string host = "node1") =>
        new NpgsqlConnectionStringBuilder(swarm.ConnectionString(port, host))
        {
            Username = tenant,
            Password = "tenant",
            Database = database ?? tenant,
            Timeout = 60,
            CommandTimeout = 300,
        }.ConnectionString;

    /// <summary>Each other tenant commits twice a second on one connection to a pooler. Any error fails the test.</summary>
    public async Task UnderWrites(string label, Func<Task> work)
    {
        NpgsqlConnection[] connections = [.. Others.Select((t, i) => new NpgsqlConnection(Login(t, port: 6432, host: $"node{1 + i % 3}")))];
        foreach (NpgsqlConnection connection in connections)
            await connection.OpenAsync();
        Stopwatch clock = Stopwatch.StartNew();
        Task running = work();
        Task<TimeSpan[]> writers = Task.WhenAll(connections.Select(WriteAsync));
        await running;
        clock.Stop();
        string figure =
            $"{label}: {clock.Elapsed.TotalSeconds:0.0} s, longest commit of another tenant {(await writers).Max().TotalSeconds:0.00} s";
        Measured.Note(figure);

        async Task<TimeSpan> WriteAsync(NpgsqlConnection connection, int index)
        {
            await using NpgsqlConnection owned = connection;
            await using NpgsqlCommand insert = new("INSERT INTO events VALUES (now())", connection);
            List<TimeSpan> times = [];
            await Task.Delay(10 * index);
            for (; !running.IsCompleted; await Task.Delay(500))
            {
                long start = Stopwatch.GetTimestamp();
                await insert.ExecuteNonQueryAsync();
                times.Add(Stopwatch.GetElapsedTime(start));
            }
            return times.Max();
        }
    }

    private async Task<string> OnLeader(params string[] command)
    {
        string host = await swarm.LeaderHost("node1", "node2", "node3");
        string container = await swarm.Lab.Container(host, $"orders_patroni-{host}");
        return (await swarm.Lab.Docker(host, ["exec", container, .. command])).Succeeded().Output.Trim();
    }
}
