using System.Globalization;
using System.Text.RegularExpressions;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>pgbench in a container of one host, on all networks of the cluster.</summary>
internal sealed class PgBench : IAsyncDisposable
{
    private const string Service = "hapg-load";

    private readonly Lab _lab;
    private readonly LabCluster _cluster;
    private readonly IdleService _service;

    private PgBench(Lab lab, LabCluster cluster, string host, IdleService service) =>
        (_lab, _cluster, Host, _service) = (lab, cluster, host, service);

    /// <summary>Where it runs.</summary>
    public string Host { get; }

    /// <summary>Starts it, and fills its tables through the pooler.</summary>
    public static async Task<PgBench> StartAsync(Lab lab, LabCluster cluster, string host)
    {
        ClusterTopology topology = cluster.Topology;
        string[] networks =
        [
            topology.Networks.Application,
            $"{topology.Name}_{topology.Networks.Internal}",
            $"{topology.Name}_{topology.Networks.Backend}",
        ];
        IdleService service = await IdleService.StartAsync(lab, Service, host, topology.Patroni.Image, networks);
        PgBench bench = new(lab, cluster, host, service);
        (await bench.RunAsync("pgbouncer", topology.PgBouncer.Port, "-i -s 10 -q")).Succeeded();
        return bench;
    }

    /// <summary>The container of one of the cluster's services on this host.</summary>
    public Task<string> ServerAsync(string service) => _lab.Container(Host, $"{_cluster.Topology.Name}_{service}");

    /// <summary>Transactions each second, without the time to connect.</summary>
    /// <param name="service">Of the cluster, on this host.</param>
    /// <param name="port">In its container.</param>
    /// <param name="load">Arguments of pgbench, parted by spaces.</param>
    /// <param name="connection">Parameters of the connection.</param>
    /// <param name="script">A load of its own, for which "SCRIPT" stands in the arguments.</param>
    public async Task<double> RateAsync(string service, int port, string load, string connection = "sslmode=require", string script = "")
    {
        ShellResult run = await RunAsync(service, port, $"-c 8 -j 2 -T 5 {load}", connection, script);
        return double.Parse(Regex.Match(run.Succeeded().Output, @"tps = ([\d.]+)").Groups[1].Value, CultureInfo.InvariantCulture);
    }

    /// <summary>Runs pgbench to its end.</summary>
    /// <param name="service">As above.</param>
    /// <param name="port">As above.</param>
    /// <param name="arguments">As above.</param>
    /// <param name="connection">As above.</param>
    /// <param name="script">As above.</param>
    public Task<ShellResult> RunAsync(
        string service,
        int port,
        string arguments,
        string connection = "sslmode=require",
        string script = ""
    ) =>
        ClientAsync(service, port, $"pgbench -n {arguments.Replace("SCRIPT", "$script", StringComparison.Ordinal)} '{connection}'", script);

    /// <summary>Runs a command that finds the server by libpq's variables, and its script in the file <c>$script</c>.</summary>
    public async Task<ShellResult> ClientAsync(string service, int port, string client, string script)
    {
        string format = "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}";
        ShellResult addresses = await _lab.Docker(Host, "inspect", "--format", format, await ServerAsync(service));
        string address = addresses.Succeeded().Output.Split(' ')[0];
        // The password comes by standard input: a command line can be read by everybody.
        string command = $"""
            read -r PGPASSWORD; export PGPASSWORD PGHOST={address} PGPORT={port} PGUSER=odoo PGDATABASE=odoo
            script=$(mktemp)
            cat >"$script"
            exec {client}
            """;
        return await Shell.Run(
            "docker",
            ["exec", "--interactive", await _lab.Container(Host, Service), "bash", "-c", command],
            TimeSpan.FromMinutes(20),
            new Dictionary<string, string> { ["DOCKER_HOST"] = _lab.EngineOf(Host) },
            $"{LabCluster.Variable("ROLE_ODOO_PASSWORD")}\n{script}"
        );
    }

    public ValueTask DisposeAsync() => _service.DisposeAsync();
}
