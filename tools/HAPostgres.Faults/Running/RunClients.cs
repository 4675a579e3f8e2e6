using System.Collections.Concurrent;
using HAPostgres.Cluster;
using HAPostgres.Faults.Histories;
using HAPostgres.Faults.Results;
using Npgsql;

namespace HAPostgres.Faults.Running;

/// <summary>All clients of a run: those on this machine, and the writers inside the hosts that the fault hits.</summary>
internal sealed class RunClients : IAsyncDisposable
{
    /// <summary>Npgsql would wait for ever for the answer to its request for TLS, in a host that loses power just then.</summary>
    private const string Keepalive = ";Tcp Keepalive=true;Tcp Keepalive Time=10;Tcp Keepalive Interval=1";

    private static readonly TimeSpan s_open = TimeSpan.FromMilliseconds(100);

    /// <summary>A new connection costs a PostgreSQL of the lab some 30 ms of its processor.</summary>
    private static readonly TimeSpan s_new = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentQueue<(Port Port, MeasuringWriter Writer)> _writers = [];
    private readonly List<MeasuringWriter> _inside = [];
    private readonly List<ListClient> _transactions = [];
    private ListClient? _replicaTransactions;
    private StatementClient? _reader;
    private int _firstTimeline;
    private IReadOnlyList<Application> _applications = [];

    private RunClients() { }

    private IEnumerable<ListClient> AllTransactions => _replicaTransactions is { } reads ? [.. _transactions, reads] : _transactions;

    private IEnumerable<MeasuringWriter> AllWriters => [.. _writers.Select(static w => w.Writer), .. _inside];

    /// <summary>Whether a write was acknowledged on a timeline that began after the clients started.</summary>
    public bool TimelineChanged => Writes().Any(a => a.Timeline > _firstTimeline);

    /// <inheritdoc cref="FaultTiming.HaveResumed"/>
    public bool HaveResumed => FaultTiming.HaveResumed([.. Ledgers().Select(static l => l.Ledger.Acknowledged)], _firstTimeline);

    private Ledger ClientLedger => _applications.Single(static a => a.Kind == ApplicationKind.Client).Ledger;

    /// <param name="hosts">The host list of the applications and the transactions.</param>
    /// <param name="measured">The host list of the clients that measure the ports.</param>
    /// <param name="suffers">The hosts that get writers inside their networks.</param>
    public static async Task<RunClients> StartAsync(LabCluster cluster, Lab lab, string[] hosts, string[] measured, string[] suffers)
    {
        int pool = cluster.Topology.PgBouncer.Port,
            primary = cluster.Topology.HAProxy.PrimaryPort;
        RunClients clients = new();
        try
        {
            clients._applications = await Applications.StartAsync(cluster.Topology, cluster.ConnectionString(pool, hosts));
            await ListClient.PrepareAsync(cluster.ConnectionString(primary));
            foreach (int number in (int[])[pool, primary, pool, primary])
                clients._transactions.Add(ListClient.OfLeader(cluster.ConnectionString(number, hosts), clients._transactions.Count + 1));
            // The two slow writers start beside the others. More concurrent logins would exceed their timeouts on a busy machine.
            await Task.WhenAll(
                StartWriterAsync(Port.NewPool, pool, new(s_new, KeepsConnection: false)),
                StartWriterAsync(Port.NewPrimary, primary, new(s_new, KeepsConnection: false)),
                StartOpenWritersAsync()
            );
            clients._firstTimeline = clients.Writes().Max(static a => a.Timeline);
            int replicas = cluster.Topology.HAProxy.ReplicasPort;
            clients._reader = StatementClient.Start(cluster.ConnectionString(replicas, measured), new(s_open), Read);
            clients._replicaTransactions = ListClient.OfReplicas(
                cluster.ConnectionString(replicas, hosts),
                clients._transactions.Count + 1
            );
            await Task.WhenAll(clients._reader.WaitFor(5, TimeSpan.FromSeconds(20)), clients.WaitForClient());
            return clients;
        }
        catch
        {
            await clients.DisposeAsync();
            throw;
        }

        async Task StartOpenWritersAsync()
        {
            await StartWriterAsync(Port.Pool, pool, new(s_open));
            await StartWriterAsync(Port.Primary, primary, new(s_open));
            foreach (string host in suffers)
            {
                await StartInsideAsync(host, pool);
                await StartInsideAsync(host, primary);
            }
        }

        async Task StartWriterAsync(Port port, int number, ClientOptions options) =>
            clients._writers.Enqueue(
                (port, await MeasuringWriter.Start(cluster.ConnectionString(number, measured), TableOf(port), options))
            );

        async Task StartInsideAsync(string host, int number)
        {
            string own = cluster.ConnectionString(number, host) + Keepalive;
            clients._inside.Add(await MeasuringWriter.Start(own, $"inside_{host}_{number}", new(s_open, Namespace: lab.NetworkOf(host))));
        }
    }

    /// <summary>Waits until every writer and the reader get answers again: a writer that stays silent shows no second primary.</summary>
    public Task WaitForAll(TimeSpan bound) =>
        Task.WhenAll([.. AllWriters.Select(w => w.WaitForRows(5, bound)), _reader!.WaitFor(5, bound), WaitForClient()]);

    private Task WaitForClient()
    {
        int done = ClientLedger.Attempts.Length;
        return LabCluster.Until(() => Task.FromResult(ClientLedger.Attempts.Length > done), "HAPostgres.Client completes no unit of work");
    }

    public async Task StopAsync()
    {
        foreach (MeasuringWriter writer in AllWriters)
            await writer.Stop();
        await _reader!.Stop();
        foreach (ListClient client in AllTransactions)
            await client.Stop();
    }

    public IReadOnlyDictionary<Port, TimeSpan> Gaps(TimeSpan from, TimeSpan to) =>
        Ledgers().ToDictionary(static l => l.Port, l => l.Ledger.LongestGap(from, to));

    public (TimeSpan From, TimeSpan To) LongestInterval(Port port, TimeSpan from, TimeSpan to) =>
        Ledger.LongestInterval(Ledgers().Single(l => l.Port == port).Ledger.Attempts, from, to);

    /// <summary>Failed statements and connections of the clients on this machine, by kind.</summary>
    /// <remarks>Those inside a lost host have no other way.</remarks>
    public IReadOnlyDictionary<string, int> Failures() =>
        Ledgers()
            .SelectMany(static l => l.Ledger.Failures)
            .GroupBy(static f => f.Key, StringComparer.Ordinal)
            .OrderBy(static g => g.Key, StringComparer.Ordinal)
            .ToDictionary(static g => g.Key, static g => g.Sum(static f => f.Value), StringComparer.Ordinal);

    /// <summary>Every statement of every writer.</summary>
    public IReadOnlyList<Attempt> Writes() => [.. AllWriters.SelectMany(static w => w.Ledger.Attempts)];

    /// <summary>Reads all rows from the leader.</summary>
    public async Task<IReadOnlyList<(MeasuringWriter Writer, LedgerCheck Check)>> CheckAsync(string leader)
    {
        List<(MeasuringWriter, LedgerCheck)> checks = [];
        foreach (MeasuringWriter writer in AllWriters)
            checks.Add((writer, await writer.Check(leader)));
        return checks;
    }

    /// <summary>Holds the history of all transactions against the lists that the leader has.</summary>
    /// <remarks>Only after <see cref="StopAsync"/>.</remarks>
    public async Task<HistoryResult> HistoryAsync(string leader)
    {
        IReadOnlyDictionary<long, IReadOnlyList<long>> end = await ListClient.ListsAsync(leader);
        ListTransaction[] history = [.. _transactions.SelectMany(static c => c.History)];
        return new(
            history.Count(static t => t.Outcome == Outcome.Acknowledged),
            HistoryCheck.Of(history, end),
            HistoryCheck.Of([.. history, .. _replicaTransactions!.History], end)
        );
    }

    /// <summary>What the applications saw.</summary>
    public async Task<Dictionary<ApplicationKind, UnitsOfWork>> UnitsAsync(string leader)
    {
        Dictionary<ApplicationKind, UnitsOfWork> units = [];
        foreach (Application application in _applications)
            units.Add(application.Kind, await application.EndAsync(leader));
        return units;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Application application in _applications)
            await application.DisposeAsync();
        foreach (ListClient client in AllTransactions)
            await client.DisposeAsync();
        foreach (MeasuringWriter writer in AllWriters)
            await writer.DisposeAsync();
        if (_reader is not null)
            await _reader.DisposeAsync();
    }

    private IEnumerable<(Port Port, Ledger Ledger)> Ledgers() =>
        [.. _writers.Select(static w => (w.Port, w.Writer.Ledger)), (Port.Replicas, _reader!.Ledger), (Port.Client, ClientLedger)];

    private static string TableOf(Port port) => $"through_{port}";

    private static int Read(NpgsqlConnection connection, long id)
    {
        using NpgsqlCommand command = new($"SELECT max(id) + 0 * $1 FROM {TableOf(Port.Pool)}", connection)
        {
            Parameters = { new() { Value = id } },
        };
        command.ExecuteScalar();
        return 0;
    }
}
