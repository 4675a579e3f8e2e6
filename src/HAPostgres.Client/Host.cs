using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Tracks whether a host is silent, that is, whether a connection attempt would wait for its timeout. A host that refuses connections is
/// not silent: Npgsql skips it without delay.
/// </summary>
/// <param name="address">The entry of the connection string's host list.</param>
/// <param name="defaultPort">The port if the entry has none.</param>
/// <param name="probe">Creates an unpooled connection to this host.</param>
/// <param name="changed">Is called after <see cref="IsSilent"/> has changed.</param>
/// <param name="disposed">Stops the probes.</param>
internal sealed class Host(string address, int defaultPort, Func<NpgsqlConnection> probe, Action changed, CancellationToken disposed)
{
    public const int ProbeSeconds = 3;

    /// <summary>Limits the checks while opens are slow for another reason, such as a full pool.</summary>
    private static readonly TimeSpan s_reachPause = TimeSpan.FromMilliseconds(500);

    private int _isProbing;
    private int _isReaching;
    private volatile bool _isSilent;

    public string Address => address;

    /// <summary>An IPv6 address has a port only if it is in brackets.</summary>
    public (string Name, int Port) Target { get; } =
        address.LastIndexOf(':') is > 0 and int colon
        && (address[colon - 1] == ']' || address.IndexOf(':') == colon)
        && ushort.TryParse(address.AsSpan(colon + 1), out ushort port)
            ? (address[..colon].Trim('[', ']'), port)
            : (address.Trim('[', ']'), defaultPort);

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

    /// <summary>Leaves the host if all of its addresses are lost. The check runs in the background, unless one is running.</summary>
    public void CheckAddresses(Sockets sockets)
    {
        if (!IsSilent && !Sockets.IsUnixSocket(address) && Interlocked.Exchange(ref _isReaching, 1) == 0)
            Execution.InBackground(() => ReachAsync(sockets));
    }

    private async Task ReachAsync(Sockets sockets)
    {
        try
        {
            IPAddress[] all = await Dns.GetHostAddressesAsync(Target.Name, disposed).ConfigureAwait(false);
            bool[] lost = await Task.WhenAll(all.Select(a => sockets.IsLostAsync(new(a, Target.Port)))).ConfigureAwait(false);
            if (lost.All(static isLost => isLost))
                Leave();
            else
                await Task.Delay(s_reachPause, disposed).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            // Npgsql skips a name that does not resolve.
        }
        finally
        {
            Volatile.Write(ref _isReaching, 0);
        }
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
