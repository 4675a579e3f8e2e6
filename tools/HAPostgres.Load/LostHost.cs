using System.Diagnostics;
using System.Globalization;
using HAPostgres.Client;
using Npgsql;

namespace HAPostgres.Load;

/// <summary>How long requests wait while one of three hosts drops all packets.</summary>
internal static class LostHost
{
    private const string KeepAlive = ";TCP Keepalive=true;TCP Keepalive Time=1;TCP Keepalive Interval=1";

    private static readonly TimeSpan s_run = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Writes a table.</summary>
    public static async Task RunAsync()
    {
        using Servers servers = new();
        using Relay third = new() { Leader = servers.LeadingServer.Port };
        Relay[] hosts = [.. servers.Hosts, third];
        string common =
            $"Host={string.Join(',', hosts.Select(static h => $"127.0.0.1:{h.Port}"))};Username=shop;Database=shop;SSL Mode=Disable";
        string generated = $"{common};Load Balance Hosts=true;Timeout=5;Host Recheck Seconds=1;Maximum Pool Size=12";

        Console.WriteLine(
            "\n| 10 requests a second, a host is lost | longer than 1 s, in the first 10 s | later | the slowest | mean |\n|---|---|---|---|---|"
        );
        foreach (string more in new[] { "", KeepAlive, ";Keepalive=1", ";Connection Lifetime=5" })
        {
            await using var plain = NpgsqlDataSource.Create(generated + more);
            await MeasureAsync($"Npgsql, generated string{more}", hosts, async () => await plain.OpenConnectionAsync());
        }
        await MeasureClientAsync("`Pool.OpenConnectionAsync`", hosts, new() { ConnectionString = generated }, OpenAsync);
        await MeasureClientAsync("`Pool.CreateConnection`", hosts, new() { ConnectionString = generated }, static async pool =>
        {
            var connection = (NpgsqlConnection)pool.CreateConnection();
            await connection.OpenAsync();
            return connection;
        });
        // The result without access to Npgsql's sockets.
        await MeasureClientAsync(
            "`Pool.OpenConnectionAsync`, TCP keepalives instead of `SilenceTimeout`",
            hosts,
            new() { ConnectionString = generated + KeepAlive, SilenceTimeout = TimeSpan.Zero },
            OpenAsync
        );
    }

    private static async Task<NpgsqlConnection> OpenAsync(HostsDataSource pool) => await pool.OpenConnectionAsync();

    private static async Task MeasureClientAsync(
        string way,
        Relay[] hosts,
        HAPostgresOptions options,
        Func<HostsDataSource, Task<NpgsqlConnection>> open
    )
    {
        await using HAPostgresDataSource shop = new(Servers.Shop, options);
        await MeasureAsync($"HAPostgres.Client, {way}", hosts, () => open(shop.Pool));
    }

    private static async Task MeasureAsync(string way, Relay[] hosts, Func<Task<NpgsqlConnection>> open)
    {
        async Task<TimeSpan> AskAsync()
        {
            long since = Stopwatch.GetTimestamp();
            try
            {
                await using NpgsqlConnection connection = await open();
                await using NpgsqlCommand command = new("SELECT pg_sleep(0.02)", connection);
                await command.ExecuteNonQueryAsync();
            }
            catch (NpgsqlException)
            {
                // It has waited, which is what is measured.
            }
            return Stopwatch.GetElapsedTime(since);
        }
        await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => AskAsync()));

        hosts[0].CutOff();
        List<(TimeSpan At, Task<TimeSpan> Time)> requests = [];
        for (var since = Stopwatch.StartNew(); since.Elapsed < s_run; await Task.Delay(s_pause))
            requests.Add((since.Elapsed, AskAsync()));
        await Task.WhenAll(requests.Select(static r => r.Time));
        hosts[0].Return();

        int Slow(Func<TimeSpan, bool> when) => requests.Count(r => when(r.At) && r.Time.Result > TimeSpan.FromSeconds(1));
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| {way} | {Slow(static at => at.TotalSeconds < 10)} | {Slow(static at => at.TotalSeconds >= 10)} of {requests.Count} | {requests.Max(static r => r.Time.Result.TotalSeconds):0.0} s | {requests.Average(static r => r.Time.Result.TotalMilliseconds):0} ms |"
            )
        );
    }
}
