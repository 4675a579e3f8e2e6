using System.Diagnostics;
using System.Net.Sockets;
using HAPostgres.Cluster;
using Npgsql;

namespace HAPostgres.Faults.Running;

/// <summary>
/// The example cluster with a version of PostgreSQL, deployed on a swarm of the lab: what breaks, and when it is redundant again.
/// </summary>
internal sealed class FaultCluster : IDisposable
{
    private const string WorkloadRole = "odoo";

    private readonly ExampleSwarm _swarm;
    private readonly Arguments _arguments;
    private ArtifactsVariant _variant;
    private Release? _release;
    private bool _edited;

    /// <param name="arguments">Which version it has, and whether it is the hand-written stack.</param>
    public FaultCluster(ExampleSwarm swarm, Arguments arguments)
    {
        _swarm = swarm;
        _arguments = arguments;
        _variant = Variant();
        Whole = new LabCluster(swarm.Lab, _variant.Topology);
    }

    public Lab Lab => _swarm.Lab;

    public ClusterTopology Topology => _variant.Topology;

    public LabCluster Whole { get; }

    public Task<Scene> SceneAsync() => Scene.LookAsync(Lab, Whole, _arguments.HandWritten ? ByHandAsync : ProgramAsync, DeployEditAsync);

    /// <summary>Waits until every member streams, etcd and the swarm count on every host, and every port of every host answers.</summary>
    public async Task UntilWholeAsync(TimeSpan bound, CancellationToken cancel)
    {
        DateTime end = DateTime.UtcNow + bound;
        await Whole.WaitUntilHealthy(bound).WaitAsync(cancel);
        await Whole.WaitUntilHostsAreBack(bound).WaitAsync(cancel);
        int[] ports = [Topology.PgBouncer.Port, Topology.HAProxy.PrimaryPort, Topology.HAProxy.ReplicasPort];
        await Task.WhenAll(Topology.Hosts.SelectMany(host => ports.Select(port => UntilRespondsAsync(host.Name, port))));

        async Task UntilRespondsAsync(string host, int port)
        {
            while (await WhyNotAsync(Whole.ConnectionString(port, host)) is { } why)
            {
                if (DateTime.UtcNow > end)
                    throw new TimeoutException($"{host}:{port} did not respond within {bound}: {why}");
                await Task.Delay(500, cancel);
            }
        }
    }

    public string Stack => _arguments.Stack;

    /// <summary>Starts the lab, and deploys the cluster with the tables of the workload.</summary>
    public async Task DeployAsync(CancellationToken cancel)
    {
        string[] images = [Topology.Etcd.Image, Topology.Patroni.Image, Topology.PgBouncer.Image, Topology.HAProxy.Image];
        if (_arguments.Release is { } commit)
        {
            _release = await Release.Of(commit);
            images = await _release.Images(_arguments.Version);
            await RenderAsync();
        }
        await Lab.Up(3, images);
        cancel.ThrowIfCancellationRequested();
        (await ProgramAsync("up", "--yes")).Succeeded();
        await PgbenchClient.Initialize(Whole.Login(WorkloadRole, Topology.HAProxy.PrimaryPort));
    }

    public MixedWorkload StartWorkload() => Whole.StartWorkload(WorkloadRole, static _ => { });

    /// <summary>The product's program, for this cluster.</summary>
    public Task<ShellResult> ProgramAsync(params string[] arguments) => _swarm.Run(_variant, arguments);

    /// <summary>The same, for who ends it.</summary>
    public Process Start(params string[] arguments) => _swarm.Start(_variant, arguments);

    public void Dispose() => _variant.Dispose();

    /// <summary>There and back with every second one.</summary>
    private async Task DeployEditAsync()
    {
        _edited = !_edited;
        _variant.Dispose();
        _variant = Variant();
        await RenderAsync();
        (await ProgramAsync("deploy", "--yes")).Succeeded();
    }

    /// <summary>An earlier release renders the manifest itself, and its program runs the commands.</summary>
    private async Task RenderAsync()
    {
        if (_release is not { Program: string program })
            return;
        string directory = _variant.Path;
        string[] build = [program, "build", "--manifest", $"{directory}/cluster.hapg.json", "--environment", "lab", "--output", directory];
        (await Shell.Run("dotnet", build, LabCluster.Bound)).Succeeded();
        _variant.OtherProgram = arguments => [program, .. arguments, "--artifacts", $"{directory}/{Topology.Name}"];
    }

    private Task<ShellResult> ByHandAsync(params string[] arguments) => HandWritten.RunAsync(Whole, Lab, arguments);

    private ArtifactsVariant Variant() =>
        ExampleSwarm.Variant([
            ("\"version\": 17", $"\"version\": {_arguments.Version}"),
            .. _edited ? ExampleSwarm.EveryMemberRestarts : [],
            .. _arguments.HandWritten ? HandWritten.Settings : [],
            ("\"poolMode\": \"session\"", $"\"poolMode\": \"{(_arguments.TransactionPooling ? "transaction" : "session")}\""),
            .. _arguments.EtcdHostPort ? [("\"etcd\": {", "\"etcd\": { \"hostPort\": 2380,")] : Array.Empty<(string, string)>(),
        ]);

    /// <summary>Why a port does not answer; null where it does.</summary>
    public static async Task<string?> WhyNotAsync(string connectionString)
    {
        try
        {
            await using NpgsqlConnection connection = new(connectionString);
            // Its own time-out does not cover the answer to its request for TLS.
            using CancellationTokenSource limit = new(TimeSpan.FromSeconds(connection.ConnectionTimeout + 1));
            await connection.OpenAsync(limit.Token);
            await using NpgsqlCommand command = new("SELECT 1", connection);
            await command.ExecuteScalarAsync();
            return null;
        }
        catch (Exception exception)
            when (exception is NpgsqlException or TimeoutException or IOException or SocketException or OperationCanceledException)
        {
            return exception.Message;
        }
    }
}
