using System.Diagnostics;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Import;
using Npgsql;

namespace HAPostgres.Runtime.Status;

/// <summary>Gathers what a status report shows, all at once: the state, and what is measured for the report alone.</summary>
internal sealed class StatusCollector(CommandContext context)
{
    private const StateParts Parts =
        StateParts.Etcd | StateParts.Members | StateParts.Backups | StateParts.History | StateParts.Certificates | StateParts.Activity;

    private readonly List<string> _unseen = [];

    private ClusterTopology Topology => context.Topology;

    /// <summary>What could not be read of a part that was seen otherwise, and why.</summary>
    public IReadOnlyList<string> Unseen => _unseen;

    /// <summary>Called with a partial report as soon as the members are known.</summary>
    public Action<StatusReport>? MembersRead { get; init; }

    public Task<StatusReport> CollectAsync(CancellationToken cancel) =>
        context.Swarm.Shared.DuringAsync(async () =>
        {
            ClusterState state = await new StateReader(context).SwarmAsync(cancel);
            StateReader reader = new(context)
            {
                UsesRecordedFacts = true,
                MembersRead = members => MembersRead?.Invoke(StatusReport.Of(Topology, state with { Members = members })),
            };
            return await CollectAsync(state, ReadAsync, cancel);

            async Task<ClusterState> ReadAsync()
            {
                ClusterState read = await reader.WithClusterAsync(state, Parts, TimeSpan.Zero, cancel);
                // The container of a diverged member runs without Patroni.
                var running = read.Active(Topology).Where(m => !read.Incomplete.Contains(m.Service)).Select(static m => m.Name);
                bool isAbsent = read.Members.Known is { } view && running.Except(view.Members.Select(static m => m.Name)).Any();
                return await reader.WithClusterAsync(read, isAbsent ? StateParts.Record : StateParts.None, TimeSpan.Zero, cancel);
            }
        });

    /// <param name="state">What the managers know.</param>
    /// <param name="read">The same with what the cluster says of itself; not called where there is none.</param>
    public async Task<StatusReport> CollectAsync(ClusterState state, Func<Task<ClusterState>> read, CancellationToken cancel)
    {
        StatusReport report = await MeasureAsync(state, read, cancel);
        Observation<IReadOnlyList<OperationStatus>> unfinished = await Observation.OfAsync<IReadOnlyList<OperationStatus>>(
            async () => [.. (await UnfinishedOperation.Journal(context).ReadAsync(cancel)).Select(OperationStatus.Of)],
            cancel
        );
        if (unfinished.IsSeen(out IReadOnlyList<OperationStatus>? all, out _) && all.Any(static o => o.Operation == "import"))
        {
            Observation<ImportProgress> import = await ImportProgress.LookAsync(context, cancel);
            report = report with { Import = import.Known, Gaps = [.. report.Gaps, .. import.Unseen(ImportProgress.Subject)] };
        }
        return report with { Unfinished = unfinished, Gaps = [.. report.Gaps, .. unfinished.Unseen(UnfinishedOperation.Subject)] };
    }

    private async Task<StatusReport> MeasureAsync(ClusterState state, Func<Task<ClusterState>> read, CancellationToken cancel)
    {
        // Nobody is there who could be asked.
        if (state.Services.All(StoppedService.Is))
            return StatusReport.Of(Topology, state);
        Task<ClusterState> whole = read();
        var pools = Observation.OfAsync(() => PoolProbe.RunAsync(context, state, Miss, cancel), cancel);
        var connections = Observation.OfAsync(() => ConnectionsAsync(state.Nodes, cancel), cancel);
        var use = Observation.OfAsync(() => ResourceProbe.RunAsync(context, state, Miss, cancel), cancel);
        var drills = Observation.OfAsync(async () => DrillStatus.Of(Topology, await new DrillHistory(context).ReadAsync(cancel)), cancel);
        StatusReport report = StatusReport.Of(Topology, await whole) with
        {
            Pools = await pools,
            Connections = await connections,
            Use = await use,
            Drills = await drills,
        };
        return report with
        {
            Gaps =
            [
                .. report.Gaps,
                .. report.Pools.Unseen("pools"),
                .. report.Connections.Unseen("connections"),
                .. report.Use.Unseen("resource usage"),
                .. report.Drills.Unseen("drills"),
                .. _unseen,
            ],
        };
    }

    private async Task<IReadOnlyList<ConnectionStatus>> ConnectionsAsync(IReadOnlyList<SwarmNode> nodes, CancellationToken cancel)
    {
        // A pooler without a leader holds every login until this timeout.
        Database database = new(context) { ConnectLimit = ScaledLimit.Response(TimeSpan.FromSeconds(8)) };
        List<Task<ConnectionStatus>> tests = [];
        foreach (SwarmNode node in nodes.Where(static n => n.Ready))
        {
            if (node.Label($"{Topology.LabelPrefix}pgbouncer") == "true")
                tests.Add(ConnectAsync(database, node, Topology.PgBouncer.Port, cancel));
            if (node.Label($"{Topology.LabelPrefix}haproxy") == "true")
            {
                tests.Add(ConnectAsync(database, node, Topology.HAProxy.PrimaryPort, cancel));
                tests.Add(ConnectAsync(database, node, Topology.HAProxy.ReplicasPort, cancel));
            }
        }
        return await Task.WhenAll(tests);
    }

    private static async Task<ConnectionStatus> ConnectAsync(Database database, SwarmNode node, int port, CancellationToken cancel)
    {
        string endpoint = $"{node.Hostname}:{port}";
        Stopwatch clock = Stopwatch.StartNew();
        try
        {
            await using NpgsqlConnection connection = await database.OpenAsync(node.Address, port, cancel);
            clock.Restart();
            bool replica = await Database.ScalarAsync<bool>(connection, "SELECT pg_is_in_recovery()", cancel);
            return new ConnectionStatus(endpoint, true, clock.Elapsed.TotalMilliseconds, replica ? "a replica" : "the leader");
        }
        catch (Exception e)
            when (!cancel.IsCancellationRequested && e is NpgsqlException or TimeoutException or IOException or OperationCanceledException)
        {
            return new ConnectionStatus(endpoint, false, null, database.Explain(e));
        }
    }

    private void Miss(string unseen)
    {
        lock (_unseen)
            _unseen.Add(unseen);
    }
}
