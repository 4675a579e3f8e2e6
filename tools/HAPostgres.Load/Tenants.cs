using System.Collections.Concurrent;
using System.Diagnostics;
using HAPostgres.Cluster;
using Npgsql;

namespace HAPostgres.Load;

/// <summary>The example's role creates a database for each tenant, far more than the pools are sized for.</summary>
internal sealed class Tenants(LabCluster cluster)
{
    private const string Role = "odoo";

    private static readonly string[] s_tenants = [.. Enumerable.Range(1, 200).Select(static i => $"tenant_{i}")];

    private readonly ConcurrentBag<string> _errors = [];
    private readonly ConcurrentBag<TimeSpan> _waits = [];

    private EquatableArray<string> Poolers => cluster.Topology.PgBouncer.Hosts;

    public static async Task RunAsync()
    {
        ExampleSwarm swarm = new();
        await swarm.Boot();
        (await swarm.Deploy("up", "--yes")).Succeeded();
        await new Tenants(new(swarm.Lab, swarm.Topology)).MeasureAsync();
    }

    private async Task MeasureAsync()
    {
        await using NpgsqlDataSource direct = Source(Poolers[0], cluster.Topology.HAProxy.PrimaryPort, Role);
        await CreateDatabases(direct);
        NpgsqlDataSource[] sources =
        [
            .. s_tenants.SelectMany(name => Poolers.Select(h => Source(h, cluster.Topology.PgBouncer.Port, name))),
        ];
        // Each tenant has a client on each pooler that stays connected and sends nothing.
        ConcurrentBag<NpgsqlConnection> idle = [];
        await Parallel.ForEachAsync(sources, async (source, cancel) => idle.Add(await source.OpenConnectionAsync(cancel)));

        int peak = 0;
        foreach ((int round, NpgsqlDataSource[] busy) in sources.Chunk(20 * Poolers.Count).Index())
        {
            // In the last round, the clients want 600 server connections at the same time.
            (int clients, int seconds) = round == 9 ? (10, 20) : (2, 1);
            Task work = Task.WhenAll(busy.SelectMany(source => Enumerable.Range(0, clients).Select(_ => Work(source, seconds))));
            do
            {
                peak = Math.Max(peak, await CountThroughNewLogin());
                await work.WaitAsync(TimeSpan.FromMilliseconds(500)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            } while (!work.IsCompleted);
            await work;
        }
        Console.WriteLine(
            $"{idle.Count} idle clients, {_waits.Count} sessions served, at most {peak} server connections. Wait for the first result: "
                + $"median {_waits.Order().ElementAtOrDefault(_waits.Count / 2).TotalSeconds:0.0} s, "
                + $"longest {_waits.DefaultIfEmpty().Max().TotalSeconds:0.0} s. {_errors.Count} errors."
        );
        foreach (string error in _errors.Distinct())
            Console.WriteLine(error);

        async Task<int> CountThroughNewLogin()
        {
            // Other roles' backend_type is hidden from this role. Only client backends have both a role and a database here.
            await using NpgsqlCommand count = direct.CreateCommand(
                "SELECT count(*)::int FROM pg_stat_activity WHERE usesysid IS NOT NULL AND datid IS NOT NULL"
            );
            return (int)(await count.ExecuteScalarAsync())!;
        }
    }

    /// <summary>One session. With session pooling it has a server connection from its first statement until it disconnects.</summary>
    private async Task Work(NpgsqlDataSource source, int seconds)
    {
        try
        {
            long start = Stopwatch.GetTimestamp();
            await using NpgsqlConnection connection = await source.OpenConnectionAsync();
            await using NpgsqlCommand command = new("SELECT 1", connection);
            await command.ExecuteNonQueryAsync();
            _waits.Add(Stopwatch.GetElapsedTime(start));
            command.CommandText = $"SELECT pg_sleep({seconds})";
            await command.ExecuteNonQueryAsync();
        }
        catch (NpgsqlException e)
        {
            _errors.Add(e.Message);
        }
    }

    /// <summary>Uses five sessions, which share their checkpoints and stay below haproxy.maxConnectionsPerSource.</summary>
    private static Task CreateDatabases(NpgsqlDataSource direct) =>
        Task.WhenAll(
            s_tenants
                .Chunk(s_tenants.Length / 5)
                .Select(async names =>
                {
                    await using NpgsqlConnection connection = await direct.OpenConnectionAsync();
                    foreach (string name in names)
                    {
                        await using NpgsqlCommand command = new($"CREATE DATABASE {name} STRATEGY FILE_COPY", connection);
                        await command.ExecuteNonQueryAsync();
                    }
                })
        );

    private NpgsqlDataSource Source(string host, int port, string database) =>
        new NpgsqlDataSourceBuilder(
            new NpgsqlConnectionStringBuilder(cluster.ConnectionString(port, host))
            {
                Username = Role,
                Password = LabCluster.Variable("ROLE_ODOO_PASSWORD"),
                Database = database,
                // Longer than queryWaitTimeout, so that only the pooler ends a wait.
                Timeout = 180,
                CommandTimeout = 180,
            }.ConnectionString
        )
            // The query for types would give an idle client a server connection for its whole session.
            .ConfigureTypeLoading(static types => types.EnableTypeLoading(false))
            .Build();
}
