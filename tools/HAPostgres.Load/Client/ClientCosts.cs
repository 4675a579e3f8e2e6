using System.Diagnostics;
using System.Globalization;
using System.Runtime;
using HAPostgres.Client;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>One request, written for plain Npgsql and for the client. The argument identifies one of the concurrent callers.</summary>
internal sealed record Way(string Name, Func<int, Task> Plain, Func<int, Task> Client)
{
    /// <summary>Whether the request blocks its thread.</summary>
    public bool Blocks { get; init; }

    /// <summary>Whether the request is also measured with the settings for transaction pooling.</summary>
    public bool InBothModes { get; init; }
}

/// <summary>Compares the throughput of each way to use the client with that of plain Npgsql.</summary>
internal static class ClientCosts
{
    public const int Rows = 5000;
    public const int MostCallers = 50;

    /// <summary>Short intervals reduce the error from the machine's varying speed. More callers need a longer interval.</summary>
    private static readonly TimeSpan s_slicePerCaller = TimeSpan.FromMilliseconds(2);

    private static readonly string s_table = $"""
        CREATE TABLE "Orders" ("Id" serial PRIMARY KEY, "Item" text, "Amount" int, "At" timestamptz);
        INSERT INTO "Orders" ("Item", "Amount", "At") SELECT 'item ' || n, n, now() FROM generate_series(1, {Rows}) n;
        ANALYZE "Orders"
        """;

    public static int AnyId => Random.Shared.Next(Rows) + 1;

    /// <param name="filter">Selects the rows whose pool mode and name contain one of these texts. All rows run if there is none.</param>
    public static async Task OnLoopbackAsync(string[] filter)
    {
        using Servers servers = new("max_connections = 1000");
        string certificate = EnableTls(servers);
        servers.LeadingServer.Sql($"SET ROLE shop; {s_table}", "shop");
        foreach (PoolMode mode in new[] { PoolMode.Session, PoolMode.Transaction })
            await WriteTableAsync(mode, () => Connect(servers, mode, certificate), password: null, filter);
    }

    /// <summary>Measures through the poolers and proxies of the example cluster.</summary>
    /// <inheritdoc cref="OnLoopbackAsync"/>
    public static async Task OnClusterAsync(string[] filter)
    {
        const string Role = "odoo";
        ExampleSwarm swarm = new();
        await swarm.Boot();
        (await swarm.Deploy("up", "--yes")).Succeeded();
        ClusterTopology cluster = swarm.Topology;
        HAPostgresOptions options = new()
        {
            Hosts = string.Join(',', cluster.Hosts.Select(h => swarm.Lab.AddressOf(h.Name))),
            Password = LabCluster.Variable("ROLE_ODOO_PASSWORD"),
            RootCertificate = Path.Combine(ExampleSwarm.Secrets, "tls", "ca.crt"),
        };
        HAPostgresDataSource Connect() => new(new(cluster, Role, new(Role), RecoveryEstimate.Of(cluster).HostLost), options);
        await using (HAPostgresDataSource shop = Connect())
            await shop.Leader.CreateCommand(s_table).ExecuteNonQueryAsync();
        await WriteTableAsync(cluster.PgBouncer.PoolMode, Connect, options.Password, filter);
    }

    private static async Task WriteTableAsync(PoolMode mode, Func<HAPostgresDataSource> connect, string? password, string[] filter)
    {
        Console.WriteLine($"| Pool mode | Request | 1 caller | {MostCallers} callers | Plain requests per second |\n|---|---|---|---|---|");
        for (int row = 0; ; row++)
        {
            // Each row has new connections, because asynchronous I/O changes how a socket performs later synchronous I/O.
            await using HAPostgresDataSource shop = connect();
            await using PlainSources plain = new(shop, password);
            if (DataSourceWays.Of(shop, plain).Concat(ContextWays.Of(shop, plain)).ElementAtOrDefault(row) is not { } way)
                return;
            if ((mode == PoolMode.Session || way.InBothModes) && (filter is [] || filter.Any($"{mode} {way.Name}".Contains)))
                await WriteRowAsync(mode, way);
        }
    }

    private static async Task WriteRowAsync(PoolMode mode, Way way)
    {
        // Without a thread for each caller, the synchronous calls of plain Npgsql starve the thread pool and time out.
        ThreadPool.SetMinThreads(Environment.ProcessorCount + (way.Blocks ? MostCallers : 0), 1);
        // The first rounds include logins, and the runtime optimizes the code in several steps.
        for (int quiet = 0; quiet < 2; )
        {
            TimeSpan compiled = JitInfo.GetCompilationTime();
            await CompareAsync(way, MostCallers, rounds: 2);
            quiet = JitInfo.GetCompilationTime() - compiled < TimeSpan.FromMilliseconds(10) ? quiet + 1 : 0;
        }
        (double Ratio, double Rate) many = await CompareAsync(way, MostCallers, rounds: 60),
            one = await CompareAsync(way, callers: 1, rounds: 1000);
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| {mode} | {way.Name} | {one.Ratio:0.00} | {many.Ratio:0.00} | {one.Rate:N0} and {many.Rate:N0} |"
            )
        );
    }

    /// <summary>The ratio is of totals and not of medians, so that it includes rare stalls.</summary>
    private static async Task<(double Ratio, double PlainRate)> CompareAsync(Way way, int callers, int rounds)
    {
        Func<int, Task>[] sides = [way.Plain, way.Client];
        var totals = new (long Requests, TimeSpan Time)[sides.Length];
        for (int slice = 0; slice < 2 * rounds; slice++)
        {
            // Each side runs first in every other round.
            int side = (slice + 1) / 2 % 2;
            var since = Stopwatch.StartNew();
            bool Continues() => since.Elapsed < s_slicePerCaller * callers;
            int[] counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => CallAsync(sides[side], caller, Continues)));
            totals[side] = (totals[side].Requests + counts.Sum(), totals[side].Time + since.Elapsed);
        }
        double[] rates = [.. totals.Select(static t => t.Requests / t.Time.TotalSeconds)];
        return (rates[1] / rates[0], rates[0]);
    }

    private static async Task<int> CallAsync(Func<int, Task> request, int caller, Func<bool> continues)
    {
        int count = 0;
        for (; continues(); count++)
        {
            // As in a web server, each request starts from the thread pool's queue.
            await Task.Yield();
            await request(caller);
        }
        return count;
    }

    /// <summary>The client has the settings of a manifest with three hosts and pools of 100 connections.</summary>
    private static HAPostgresDataSource Connect(Servers servers, PoolMode mode, string certificate)
    {
        ClusterTopology cluster = Servers.Shop.Cluster;
        PgBouncerTopology pool = cluster.PgBouncer with { PoolMode = mode, SessionPoolSize = 100, MaxConnectionsPerSource = 100 };
        return new(
            Servers.Shop with
            {
                Cluster = cluster with { PgBouncer = pool, HAProxy = cluster.HAProxy with { MaxConnectionsPerSource = 100 } },
            },
            new()
            {
                Hosts = "127.0.0.1,127.0.0.1,127.0.0.1",
                PoolPort = servers.LeadingServer.Port,
                LeaderPort = servers.LeadingServer.Port,
                ReplicasPort = servers.Replica.Port,
                RootCertificate = certificate,
            }
        );
    }

    /// <returns>The file of the certificate.</returns>
    private static string EnableTls(Servers servers)
    {
        string file = Path.Combine(servers.LeadingServer.Folder, "server");
        // The server accepts only a key that it owns.
        servers.LeadingServer.Sql(
            "COPY (SELECT WHERE false) TO PROGRAM 'openssl req -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=orders "
                + $"-addext subjectAltName=IP:127.0.0.1 -keyout {file}.key -out {file}.crt && chmod a+r {file}.crt'"
        );
        foreach (Server server in new[] { servers.LeadingServer, servers.Replica })
        {
            foreach (string setting in new[] { $"ssl_key_file = '{file}.key'", $"ssl_cert_file = '{file}.crt'", "ssl = on" })
                server.Sql($"ALTER SYSTEM SET {setting}");
            server.Sql("SELECT pg_reload_conf()");
            server.Until("SHOW ssl", "on");
        }
        return $"{file}.crt";
    }
}
