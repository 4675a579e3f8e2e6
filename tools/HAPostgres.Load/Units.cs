using System.Diagnostics;
using HAPostgres.Client;
using Npgsql;

namespace HAPostgres.Load;

/// <summary>What it costs an application that its transactions commit exactly once, beside the same ones with Npgsql alone.</summary>
internal static class Units
{
    public const int Writers = 8;
    private const string Insert = "INSERT INTO orders (item) VALUES ('a chair')";

    private static readonly TimeSpan s_run = TimeSpan.FromSeconds(3);

    /// <summary>Writes a table, from two servers on this machine.</summary>
    public static async Task RunAsync()
    {
        using Servers servers = new();
        servers.LeadingServer.Sql("SET ROLE shop; CREATE TABLE orders (id bigserial PRIMARY KEY, item text)", "shop");
        await CompareAsync(servers, PoolMode.Session);
        await CompareAsync(servers, PoolMode.Transaction);
    }

    /// <summary>Both sides use the settings of the pool mode, and connect to PostgreSQL without a pooler.</summary>
    private static async Task CompareAsync(Servers servers, PoolMode mode)
    {
        await using HAPostgresDataSource shop = servers.ConnectByManifest(mode);
        await using var plain = NpgsqlDataSource.Create(shop.Pool.ConnectionString);

        await Comparison.RunAsync(
            $"transactions of one INSERT per CPU second, pool mode {mode}",
            [
                ("Npgsql", () => RateAsync(servers, _ => PlainAsync(plain), s_run)),
                ("RunAsync", () =>
                    RateAsync(servers, _ => shop.RunAsync(static (connection, cancel) => WriteAsync(connection, Insert, cancel)), s_run)
                ),
            ],
            runs: 31
        );
    }

    private static async Task PlainAsync(NpgsqlDataSource database)
    {
        await using NpgsqlConnection connection = await database.OpenConnectionAsync();
        await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync();
        await WriteAsync(connection, Insert, CancellationToken.None);
        await transaction.CommitAsync();
    }

    private static async Task WriteAsync(NpgsqlConnection connection, string statement, CancellationToken cancel)
    {
        await using NpgsqlCommand command = new(statement, connection);
        await command.ExecuteNonQueryAsync(cancel);
    }

    /// <returns>Transactions for each second of the processor, of which others take some: in this process and in both servers.</returns>
    public static async Task<double> RateAsync(Servers servers, Func<int, Task> write, TimeSpan duration)
    {
        TimeSpan before = servers.ProcessorTime() + Environment.CpuUsage.TotalTime;
        int written = 0;
        var since = Stopwatch.StartNew();
        async Task WriteAsync(int writer)
        {
            for (; since.Elapsed < duration; Interlocked.Increment(ref written))
                await write(writer);
        }
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => Task.Run(() => WriteAsync(writer))));
        return written / (servers.ProcessorTime() + Environment.CpuUsage.TotalTime - before).TotalSeconds;
    }
}
