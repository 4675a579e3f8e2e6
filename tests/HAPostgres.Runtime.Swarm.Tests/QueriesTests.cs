using System.Text.Json;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(OnDeployedCluster.Name)]
public sealed class QueriesTests(DeployedCluster cluster)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task The_report_has_the_statements_of_pgbench_and_a_chain_of_sessions_but_no_password()
    {
        string password = LabCluster.Variable("ROLE_ODOO_PASSWORD");
        await Hapg("psql", "--user", "odoo", "--database", "odoo", "--", "-c", "CREATE SCHEMA bench");
        await Bench("--initialize");
        await Hapg("psql", "--user", "postgres", "--database", "hapostgres", "--", "-c", "SELECT pg_stat_statements_reset()");
        await Bench("--no-vacuum", "--transactions=200");

        NpgsqlConnectionStringBuilder settings = new(cluster.ConnectionString(5000, "node1"))
        {
            Username = "odoo",
            Database = "odoo",
            Password = password,
            CommandTimeout = 0,
        };
        await using NpgsqlDataSource source = new NpgsqlDataSourceBuilder($"{settings}")
            .ConfigureTypeLoading(static t => t.EnableTypeLoading(false))
            .Build();
        await using NpgsqlConnection first = await source.OpenConnectionAsync(Cancel),
            second = await source.OpenConnectionAsync(Cancel),
            third = await source.OpenConnectionAsync(Cancel);
        await Run(first, $"BEGIN; TABLE bench.pgbench_branches; ALTER ROLE odoo PASSWORD '{password}'");
        Task[] blocked =
        [
            await Blocked(second, "ALTER TABLE bench.pgbench_branches ADD note text"),
            await Blocked(third, "TABLE bench.pgbench_branches"),
        ];

        string text = await Hapg("status", "--queries"),
            json = await Hapg("status", "--queries", "--json");
        int[] chain = [first.ProcessID, second.ProcessID, third.ProcessID];
        await Hapg("psql", "--user", "postgres", "--", "-c", $"SELECT pg_terminate_backend({chain[0]})");
        await Task.WhenAll(blocked);
        await Run(second, "DROP SCHEMA bench CASCADE");

        TestContext.Current.TestOutputHelper!.WriteLine(text);
        JsonElement report = JsonElement.Parse(json);
        Assert.Equal(5, report.GetProperty("statements").EnumerateArray().Count(static s => s.GetProperty("calls").GetInt32() == 200));
        Assert.Equal(
            chain.Index(),
            report
                .GetProperty("blocking")
                .EnumerateArray()
                .Select(static s => (s.GetProperty("depth").GetInt32(), s.GetProperty("pid").GetInt32()))
        );
        Assert.Equal(chain[0], report.GetProperty("oldestTransaction").GetProperty("pid").GetInt32());
        Assert.Contains("PASSWORD '...'", text, StringComparison.Ordinal);
        Assert.DoesNotContain(password, text + json, StringComparison.Ordinal);

        async Task Bench(params string[] arguments) =>
            (
                await Shell.Run(
                    "pgbench",
                    [
                        .. arguments,
                        $"host={cluster.Swarm.Lab.AddressOf("node1")} port=5000 user=odoo dbname=odoo options=-csearch_path=bench",
                    ],
                    TimeSpan.FromMinutes(5),
                    new Dictionary<string, string> { ["PGPASSWORD"] = password }
                )
            ).Succeeded();

        async Task<Task> Blocked(NpgsqlConnection session, string sql)
        {
            await using NpgsqlCommand waits = source.CreateCommand($"SELECT pg_blocking_pids({session.ProcessID}) <> '{{}}'");
            Task running = Run(session, sql);
            await LabCluster.Until(async () => await waits.ExecuteScalarAsync(Cancel) is true, "the session is not blocked");
            return running;
        }
    }

    private static Task<int> Run(NpgsqlConnection session, string sql) => Runtime.Postgres.Database.ExecuteAsync(session, sql, Cancel);

    private async Task<string> Hapg(params string[] arguments) => (await cluster.Swarm.Deploy(arguments)).Succeeded().Output;
}
