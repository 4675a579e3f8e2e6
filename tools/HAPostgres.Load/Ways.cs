using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Other ways through a pooler than the cluster's own: what each would gain, and so what each part takes.</summary>
internal sealed class Ways(Lab lab, ArtifactsVariant cluster, PgBench bench)
{
    private readonly string _settings = File.ReadAllText(Path.Combine(cluster.Path, "pgbouncer", "pgbouncer.ini"));

    /// <summary>Writes a table for each kind of load.</summary>
    public async Task RunAsync()
    {
        await StartPoolerAsync(
            6440,
            ("client_tls_sslmode = require", "client_tls_sslmode = allow"),
            ("auth_type = hba", "auth_type = scram-sha-256")
        );
        for (int process = 0; process < 2; process++)
            await StartPoolerAsync(6441, ("listen_addr", "so_reuseport = 1\nlisten_addr"));
        await StartPoolerAsync(6442, ("server_tls_sslmode = verify-full", "server_tls_sslmode = disable"));
        await StartPoolerAsync(6443, ("pkt_buf = 8192", "pkt_buf = 4096"));
        foreach ((string load, string arguments) in Hops.Loads.Take(2).Append(("results of 100 kB", "-f SCRIPT")))
        {
            Task<double> Rate(string service, int port, string tls = "require") =>
                bench.RateAsync(service, port, arguments, $"sslmode={tls}", "SELECT repeat('x', 1000) FROM generate_series(1, 100);");
            await Comparison.RunAsync(
                load,
                [
                    ("PostgreSQL", () => Rate($"patroni-{bench.Host}", 5432)),
                    ("PgBouncer, 6432", () => Rate("pgbouncer", 6432)),
                    ("the same without the client's TLS", () => Rate("pgbouncer", 6440, "disable")),
                    ("the same with two processes of PgBouncer", () => Rate("pgbouncer", 6441)),
                    ("the same without TLS to PostgreSQL", () => Rate("pgbouncer", 6442)),
                    ("the same with PgBouncer's own buffers of 4 kB", () => Rate("pgbouncer", 6443)),
                ]
            );
        }
    }

    /// <summary>A further PgBouncer in the pooler's container.</summary>
    private async Task StartPoolerAsync(int port, params (string Text, string Instead)[] changes)
    {
        string settings = changes
            .Append(("listen_port = 6432", $"listen_port = {port}"))
            // Two processes cannot have the same one.
            .Append(("unix_socket_dir = ", "unix_socket_dir =\n; "))
            .Aggregate(_settings, static (text, change) => text.Replace(change.Item1, change.Item2, StringComparison.Ordinal));
        await StartAsync("pgbouncer", $"{port}.ini", settings, "env", "LD_PRELOAD=/usr/local/lib/hapostgres/preloaded.so", "pgbouncer");
    }

    private async Task StartAsync(string service, string file, string settings, params string[] program)
    {
        string container = await bench.ServerAsync(service);
        (
            await Shell.Run(
                "docker",
                ["exec", "--interactive", container, "bash", "-c", $"cat >/tmp/{file}"],
                TimeSpan.FromMinutes(1),
                Engine,
                settings
            )
        ).Succeeded();
        await OnEngineAsync(["docker", "exec", "--detach", container, .. program, $"/tmp/{file}"]);
    }

    private async Task OnEngineAsync(params string[] command) =>
        (await Shell.Run(command[0], command[1..], TimeSpan.FromMinutes(1), Engine)).Succeeded();

    private Dictionary<string, string> Engine => new() { ["DOCKER_HOST"] = lab.EngineOf(bench.Host) };
}
