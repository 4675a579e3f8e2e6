using System.Diagnostics;
using HAPostgres.Cluster;
using Npgsql;

namespace HAPostgres.Load;

/// <summary>Restores the database "shop" of 100 MB while 49 other tenants write, in a small and in a large cluster.</summary>
internal sealed class TenantRestore(ManifestSwarm swarm)
{
    private static readonly string[] s_others = [.. Enumerable.Range(1, 49).Select(static n => $"tenant_{n}")];

    private const string Manifest = """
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
          "backup": { "repositories": [{ "host": "node3" }], "resources": { "reservations": { "cpus": 0.05, "memory": "32MB" } } }
        }
        """;

    /// <summary>100 MB with the indexes.</summary>
    private const string Invoices = """
        CREATE TABLE invoices AS SELECT id, id % 1000 AS customer, repeat(md5(id::text), 6) AS body FROM generate_series(1, 380000) id;
        ALTER TABLE invoices ADD PRIMARY KEY (id);
        CREATE INDEX ON invoices (customer)
        """;

    public static async Task RunAsync()
    {
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        await new TenantRestore(swarm).MeasureBothSizes();
    }

    private async Task MeasureBothSizes()
    {
        await Run("up", "--yes");
        await swarm.UntilBackedUp(Manifest);
        string[] all = ["shop", .. s_others];
        foreach (string tenant in all)
        {
            await Admin($"CREATE ROLE {tenant} LOGIN PASSWORD 'tenant'", $"CREATE DATABASE {tenant} OWNER {tenant} STRATEGY FILE_COPY");
            await Sql.Execute(Login(tenant), "CREATE TABLE events (at timestamptz)");
        }
        await Measure(["shop"]);
        await Measure(all);
    }

    private async Task Measure(string[] filled)
    {
        foreach (string tenant in filled)
            await Sql.Execute(Login(tenant), Invoices);
        await LabCluster.Until(
            async () => await Admin("SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ 'ready'") == "0",
            "the WAL is not archived"
        );
        await Run("backup");
        string sizes = await Admin(
            "SELECT pg_size_pretty(pg_database_size('shop')) || ' of ' || pg_size_pretty(sum(pg_database_size(oid))) FROM pg_database"
        );
        await UnderWrites("no restore", static () => Task.Delay(TimeSpan.FromSeconds(30)));
        await Sql.Execute(Login("shop"), "UPDATE invoices SET body = now() WHERE id <= 1000");
        string time = await Admin("SELECT clock_timestamp()");
        await Sql.Execute(Login("shop"), "DROP TABLE invoices");
        for (int run = 0; run < 3; run++)
        {
            await UnderWrites($"restore of {sizes}", () => Run("restore", "--database", "shop", "--time", time, "--as", "copy", "--yes"));
            await Admin("DROP DATABASE copy");
        }
    }

    private async Task Run(params string[] arguments) => (await swarm.Run(Manifest, arguments)).Succeeded();

    private async Task<string> Admin(params string[] statements) =>
        await OnLeader(["psql", "-XAtq", "--set=ON_ERROR_STOP=1", .. statements.Select(static s => $"--command={s}")]);

    private string Login(string tenant, int port = 5000, string host = "node1") =>
        new NpgsqlConnectionStringBuilder(swarm.ConnectionString(port, host))
        {
            Username = tenant,
            Password = "tenant",
            Database = tenant,
            Timeout = 60,
            CommandTimeout = 300,
        }.ConnectionString;

    /// <summary>Each other tenant commits twice a second on one connection to a pooler. Any error ends the benchmark.</summary>
    private async Task UnderWrites(string label, Func<Task> work)
    {
        NpgsqlConnection[] connections =
        [
            .. s_others.Select((t, i) => new NpgsqlConnection(Login(t, port: 6432, host: $"node{1 + i % 3}"))),
        ];
        foreach (NpgsqlConnection connection in connections)
            await connection.OpenAsync();
        Stopwatch clock = Stopwatch.StartNew();
        Task running = work();
        Task<TimeSpan[]> writers = Task.WhenAll(connections.Select(WriteAsync));
        await running;
        clock.Stop();
        string figure =
            $"{label}: {clock.Elapsed.TotalSeconds:0.0} s, longest commit of another tenant {(await writers).Max().TotalSeconds:0.00} s";
        Console.WriteLine(figure);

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
