using Npgsql;

namespace HAPostgres.Qualification;

/// <summary>Inserts ten rows per second through the poolers for the cluster's whole life, and records the outcome of each.</summary>
internal sealed class ContinuousWriter : IAsyncDisposable
{
    /// <summary>The table has no key, so that a duplicate row is stored and can be found.</summary>
    public const string Table = "ledger";

    private readonly StatementClient _client;
    private readonly string _primary;

    private ContinuousWriter(string pool, string primary) =>
        (_client, _primary) = (
            StatementClient.Start(pool, new(TimeSpan.FromMilliseconds(100)), static (c, id) => MeasuringWriter.Insert(c, Table, id)),
            primary
        );

    public Ledger Ledger => _client.Ledger;

    /// <summary>The timeline of the server that acknowledged the latest row.</summary>
    public int Timeline => Ledger.Acknowledged[^1].Timeline;

    public static async Task<ContinuousWriter> Start(string pool, string primary)
    {
        await Sql.Execute(primary, $"CREATE TABLE {Table} (id bigint NOT NULL)");
        // Without keepalives, a connection attempt hangs forever if the host loses power before the TLS handshake.
        return new($"{pool};Tcp Keepalive=true;Tcp Keepalive Time=5;Tcp Keepalive Interval=1", primary);
    }

    public Task WaitForRows(int count) => _client.WaitFor(count, LiveCluster.Bound);

    /// <summary>Fails unless the cluster accepts writes, has each acknowledged row once, and has no row that it rejected.</summary>
    public async Task Check()
    {
        await WaitForRows(5);
        Attempt[] attempts = Ledger.Attempts;
        await using var primary = NpgsqlDataSource.Create(_primary);
        await using NpgsqlCommand select = primary.CreateCommand(
            $"SELECT coalesce(array_agg(id), '{{}}') FROM {Table} WHERE id <= {attempts[^1].Id}"
        );
        Compare(attempts, (long[])(await select.ExecuteScalarAsync())!);
    }

    public static void Compare(Attempt[] attempts, long[] rows)
    {
        LedgerCheck check = Ledger.Check(attempts, rows.ToHashSet());
        string[] problems =
        [
            .. Describe("acknowledged rows are missing", check.Lost),
            .. Describe(
                "rows are present twice",
                [.. rows.CountBy(static id => id).Where(static c => c.Value > 1).Select(static c => c.Key)]
            ),
            .. Describe("rows must not be present", check.Unasked),
        ];
        Assert.True(problems is [], string.Join("; ", problems));

        static string[] Describe(string problem, IReadOnlyList<long> ids) =>
            ids is [] ? [] : [$"{problem}: {ids.Count}, starting with {string.Join(", ", ids.Take(5))}"];
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();
}
