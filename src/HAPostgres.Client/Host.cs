using System.Diagnostics;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Tracks whether a host is silent, that is, whether a connection attempt would wait for its timeout. A host that refuses connections is
/// not silent: Npgsql skips it without delay.
/// </summary>
/// <param name="address">The entry of the connection string's host list.</param>
/// <param name="probe">Creates an unpooled connection to this host.</param>
/// <param name="changed">Is called after <see cref="IsSilent"/> has changed.</param>
/// <param name="disposed">Stops the probes.</param>
internal sealed class Host(string address, Func<NpgsqlConnection> probe, Action changed, CancellationToken disposed)
{
    public const int ProbeSeconds = 3;

    private int _isProbing;
    private volatile bool _isSilent;

    public string Address => address;

    public bool IsSilent => _isSilent;

    /// <summary>Marks the host as silent until it responds to a query.</summary>
    public void Leave()
    {
        Set(isSilent: true);
        Check();
    }

    /// <summary>Probes the host in the background, unless a probe is running.</summary>
    public void Check()
    {
        if (Interlocked.Exchange(ref _isProbing, 1) == 0)
            Execution.InBackground(ProbeAsync);
    }

    private async Task ProbeAsync()
    {
        try
        {
            long start = Stopwatch.GetTimestamp();
            // A query is not required here, because it can wait for a busy pool.
            if (!IsSilent && !await RespondsAsync(query: false).ConfigureAwait(false) && Stopwatch.GetElapsedTime(start).TotalSeconds > 2)
                Set(isSilent: true);
            do await Task.Delay(TimeSpan.FromSeconds(1), disposed).ConfigureAwait(false);
            while (IsSilent && !await RespondsAsync(query: true).ConfigureAwait(false));
        }
        finally
        {
            Volatile.Write(ref _isProbing, 0);
            // Also after an error that is not caused by the host, such as a missing password: the application must see that error.
            Set(isSilent: false);
        }
    }

    private void Set(bool isSilent)
    {
        _isSilent = isSilent;
        changed();
    }

    /// <param name="query">Whether a login is not enough. A pooler also accepts logins while it cannot reach the leader.</param>
    private async Task<bool> RespondsAsync(bool query)
    {
        try
        {
            await using NpgsqlConnection connection = probe();
            await connection.OpenAsync(disposed).ConfigureAwait(false);
            if (query)
                await connection.ScalarAsync("SELECT 1", async: true, disposed).ConfigureAwait(false);
            return true;
        }
        catch (NpgsqlException e)
        {
            return !Failures.MayPass(e);
        }
    }
}
