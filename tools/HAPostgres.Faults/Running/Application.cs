using System.Collections.Concurrent;
using HAPostgres.Cluster;
using HAPostgres.Faults.Results;
using Npgsql;

namespace HAPostgres.Faults.Running;

/// <summary>An application that writes one row after the other through the pool, and takes an exception for "not written".</summary>
/// <param name="kind">How it writes; the rows of all kinds are in one table.</param>
internal sealed class Application(ApplicationKind kind, IAsyncDisposable database, Func<UnitRow, Task> write) : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<string> _exceptions = [];
    private readonly CancellationTokenSource _stop = new();
    private TimeSpan _longest;
    private Task _work = Task.CompletedTask;

    public ApplicationKind Kind => kind;

    /// <summary>The completed units of work.</summary>
    public Ledger Ledger { get; } = new();

    public void Start() => _work = Task.Run(WriteAsync);

    /// <summary>Holds what the application was told against the rows that the leader has.</summary>
    public async Task<UnitsOfWork> EndAsync(string leader)
    {
        await _stop.CancelAsync();
        await _work;
        List<long> found = [];
        await using NpgsqlConnection connection = new(leader);
        await connection.OpenAsync();
        await using NpgsqlCommand select = new($"SELECT id FROM {UnitRow.Table} WHERE kind = $1", connection)
        {
            Parameters = { new() { Value = (int)kind } },
        };
        await using NpgsqlDataReader rows = await select.ExecuteReaderAsync();
        while (await rows.ReadAsync())
            found.Add(rows.GetInt64(0));
        return new(
            Ledger.Attempts.Length,
            [.. _exceptions],
            Ledger.Attempts.Select(static a => a.Id).Except(found).Count(),
            found.Count - found.Distinct().Count(),
            Math.Round(_longest.TotalSeconds, 1)
        );
    }

    private async Task WriteAsync()
    {
        for (long id = 1; !_stop.IsCancellationRequested; id++)
        {
            TimeSpan begun = Ledger.Now;
            try
            {
                await write(new() { Kind = kind, Id = id });
                Ledger.Add(new(id, begun, Ledger.Now, Outcome.Acknowledged));
            }
#pragma warning disable CA1031 // Whatever reaches an application counts.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                _exceptions.Enqueue(Failure.KindOf(exception));
            }
            TimeSpan took = Ledger.Now - begun;
            _longest = took > _longest ? took : _longest;
            await Task.Delay(s_pause);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work;
        await database.DisposeAsync();
        _stop.Dispose();
    }
}
