namespace HAPostgres.Client;

/// <summary>Watches one attempt to open a connection. Npgsql does not report which host delays it, so all hosts are checked.</summary>
internal sealed class SlowOpen : IDisposable
{
    private const int TicksBeforeLogins = 9;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(100);

    private readonly Sources _sources;
    private readonly string _connectionString;
    private readonly CancellationTokenSource? _interrupt;
    private readonly Timer _timer;
    private int _ticks;
    private bool _hadSilentHost;

    /// <param name="sources">The hosts to check.</param>
    /// <param name="connectionString">The settings of the connection.</param>
    /// <param name="interrupt">Is canceled if the connection may be waiting for a silent host.</param>
    public SlowOpen(Sources sources, string connectionString, CancellationTokenSource? interrupt)
    {
        (_sources, _connectionString, _interrupt) = (sources, connectionString, interrupt);
        _timer = new(static open => ((SlowOpen)open!).Tick(), this, 2 * s_tick, s_tick);
    }

    private void Tick()
    {
        _sources.CheckHosts(logins: Interlocked.Increment(ref _ticks) == TicksBeforeLogins);
        // A query on a socket that was just shut down gets one tick to fail. Otherwise, Npgsql would send a cancel request to that host.
        try
        {
            if (_hadSilentHost)
                _interrupt?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The attempt has ended.
        }
        _hadSilentHost = _sources.ListsSilentHost(_connectionString);
    }

    public void Dispose() => _timer.Dispose();
}
