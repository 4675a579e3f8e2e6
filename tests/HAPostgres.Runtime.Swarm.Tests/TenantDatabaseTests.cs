using System.Collections.Concurrent;
using System.Diagnostics;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The example's role creates a database for each tenant, far more than the pools are sized for.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class TenantDatabaseTests(DeployedCluster cluster)
{
    private const string Role = "odoo";

    private static readonly string[] s_tenants = [.. Enumerable.Range(1, 200).Select(static i => $"tenant_{i}")];

    private readonly ConcurrentBag<string> _errors = [];
    private readonly ConcurrentBag<TimeSpan> _waits = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private EquatableArray<string> Poolers => cluster.Topology.PgBouncer.Hosts;

    [LongFact]
    public async Task Two_hundred_tenants_on_all_poolers_do_not_exhaust_max_connections()
    {
        string since = DateTimeOffset.UtcNow.ToString("O");
        await using NpgsqlDataSource direct = Source(Poolers[0], cluster.Topology.HAProxy.PrimaryPort, Role);
        List<NpgsqlDataSource> sources = [];
        ConcurrentBag<NpgsqlConnection> idle = [];
        try
        {
            await ForEachTenant(direct, static name => $"CREATE DATABASE {name} STRATEGY FILE_COPY");
            sources.AddRange(s_tenants.SelectMany(name => Poolers.Select(host => Source(host, cluster.Topology.PgBouncer.Port, name))));
            // Each tenant has a client on each pooler that stays connected and sends nothing.
            await Parallel.ForEachAsync(sources, Cancel, async (source, cancel) => idle.Add(await source.OpenConnectionAsync(cancel)));

            int peak = 0;
            foreach ((int round, NpgsqlDataSource[] busy) in sources.Chunk(20 * Poolers.Count).Index())
            {
                // In the last round, the clients want 600 server connections at the same time.
                (int clients, int seconds) = round == 9 ? (10, 20) : (2, 1);
                var work = Task.WhenAll(busy.SelectMany(source => Enumerable.Range(0, clients).Select(_ => Work(source, seconds))));
                do peak = Math.Max(peak, await CountThroughNewLogin());
                while (await Task.WhenAny(work, Task.Delay(500, Cancel)) != work);
                await work;
            }

            string leader = await cluster.LeaderHost();
            string member = cluster.Topology.Patroni.Members.Single(m => m.Host == leader).Name;
            string container = (await cluster.Swarm.Lab.Docker(leader, "ps", "--quiet", "--filter", $"name=_{member}."))
                .Succeeded()
                .Output.Trim();
            string log = (await cluster.Swarm.Lab.Docker(leader, "logs", "--since", since, container)).Succeeded().Output;
            Measured.Note(
                $"200 tenants, 20 busy at a time: {_waits.Count} sessions served, {_errors.Count} errors, at most {peak} server "
                    + $"connections, wait for login and first result: "
                    + $"median {_waits.Order().ElementAtOrDefault(_waits.Count / 2).TotalSeconds:0.0} s, "
                    + $"longest {_waits.DefaultIfEmpty().Max().TotalSeconds:0.0} s"
            );
            Assert.True(_errors.IsEmpty, string.Join(Environment.NewLine, _errors.Distinct()));
            Assert.Contains("database=tenant_200", log, StringComparison.Ordinal);
            Assert.DoesNotMatch("remaining connection slots|too many (clients|connections)", log);
        }
        finally
        {
            foreach (IAsyncDisposable client in idle.Concat<IAsyncDisposable>(sources))
                await client.DisposeAsync();
            await ForEachTenant(direct, static name => $"DROP DATABASE IF EXISTS {name} WITH (FORCE)");
        }

        async Task<int> CountThroughNewLogin()
        {
            // Other roles' backend_type is hidden from this role. Only client backends have both a role and a database here.
            await using NpgsqlCommand count = direct.CreateCommand(
                "SELECT count(*)::int FROM pg_stat_activity WHERE usesysid IS NOT NULL AND datid IS NOT NULL"
            );
            return (int)(await count.ExecuteScalarAsync(Cancel))!;
        }
    }

    /// <summary>One session. With session pooling it has a server connection from its first statement until it disconnects.</summary>
    private async Task Work(NpgsqlDataSource source, int seconds)
    {
        try
        {
            long start = Stopwatch.GetTimestamp();
            await using NpgsqlConnection connection = await source.OpenConnectionAsync(Cancel);
            await using NpgsqlCommand command = new("SELECT 1", connection);
            await command.ExecuteNonQueryAsync(Cancel);
            _waits.Add(Stopwatch.GetElapsedTime(start));
            command.CommandText = $"SELECT pg_sleep({seconds})";
            await command.ExecuteNonQueryAsync(Cancel);
        }
        catch (NpgsqlException e)
        {
            _errors.Add(e.Message);
        }
    }

    /// <summary>Uses five sessions, which share their checkpoints and stay below haproxy.maxConnectionsPerSource.</summary>
    private static Task ForEachTenant(NpgsqlDataSource direct, Func<string, string> statement) =>
        Task.WhenAll(
            s_tenants
                .Chunk(s_tenants.Length / 5)
                .Select(async names =>
                {
                    await using NpgsqlConnection connection = await direct.OpenConnectionAsync(Cancel);
                    foreach (string name in names)
                    {
                        await using NpgsqlCommand command = new(statement(name), connection);
                        await command.ExecuteNonQueryAsync(Cancel);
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
