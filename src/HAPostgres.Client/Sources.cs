using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Npgsql's data sources for one port of the cluster. All connections normally come from <see cref="All"/>. Npgsql retries a silent host
/// periodically, and a request waits for each retry, so other sources are used while a host is silent.
/// </summary>
internal sealed class Sources : IDisposable
{
    private readonly Func<ILoggerFactory, NpgsqlDataSourceBuilder> _configure;
    private readonly ConcurrentDictionary<string, Lazy<NpgsqlDataSource>> _others = new();
    private readonly CancellationTokenSource _disposed = new();
    private readonly Host[] _hosts;
    private readonly Sockets _sockets;
    private readonly bool _balances;
    private volatile string[] _silent = [];

    /// <param name="configure">Returns a new builder with the settings of the manifest and of the application.</param>
    /// <param name="sockets">Decides whether an address is lost.</param>
    public Sources(Func<ILoggerFactory, NpgsqlDataSourceBuilder> configure, Sockets sockets)
    {
        (_configure, _sockets) = (configure, sockets);
        Enlistments enlistments = new();
        NpgsqlDataSourceBuilder builder = configure(enlistments);
        All = enlistments.Source = builder.ConnectionStringBuilder.Host?.Contains(',') == true ? builder.BuildMultiHost() : builder.Build();
        RestoresBegin = enlistments.IsAttached;
        _balances = builder.ConnectionStringBuilder.LoadBalanceHosts;
        int port = builder.ConnectionStringBuilder.Port;
        _hosts =
        [
            .. builder
                .ConnectionStringBuilder.Host!.Split(',', StringSplitOptions.TrimEntries)
                .Select(address => new Host(address, port, () => Probe(address), Update, _disposed.Token)),
        ];
    }

    public NpgsqlDataSource All { get; }

    /// <summary>Whether <see cref="Enlistments"/> observes the connections.</summary>
    public bool RestoresBegin { get; }

    public bool HasSeveralHosts => _hosts.Length > 1;

    /// <summary>For a connection that is opened immediately.</summary>
    public NpgsqlDataSource WithoutSilentHosts => _silent is [_, ..] silent ? Of(Addresses.Except(silent), balances: true) : All;

    /// <summary>For a connection that can be kept and reopened. It must be able to use a host that has returned.</summary>
    public NpgsqlDataSource WithSilentHostsLast =>
        _silent is [_, ..] silent ? Of(Addresses.Except(silent).Concat(silent), balances: false) : All;

    private IEnumerable<string> Addresses => _hosts.Select(static h => h.Address);

    private IEnumerable<NpgsqlDataSource> Created =>
        _others.Values.Where(static s => s.IsValueCreated).Select(static s => s.Value).Prepend(All);

    public bool Owns(NpgsqlConnection connection) =>
        All.ConnectionString == connection.ConnectionString || Created.Any(s => s.ConnectionString == connection.ConnectionString);

    /// <summary>Whether <see cref="All"/> balances the load, and is the source of the connection if there is one.</summary>
    public bool Balances(NpgsqlConnection? connection) =>
        _balances && (connection is null || connection.ConnectionString == All.ConnectionString);

    /// <summary>Makes Npgsql try each host again, and check an idle connection before it is reused.</summary>
    public void ForgetHostStates()
    {
        foreach (NpgsqlMultiHostDataSource source in Created.OfType<NpgsqlMultiHostDataSource>())
            source.ClearDatabaseStates();
    }

    /// <param name="logins">Whether to also check that each host completes a login.</param>
    public void CheckHosts(bool logins)
    {
        foreach (Host host in _hosts)
        {
            host.CheckAddresses(_sockets);
            if (logins)
                host.Check();
        }
    }

    /// <summary>Whether a connection with these settings can wait for a silent host while another host is not silent.</summary>
    public bool ListsSilentHost(string connectionString) =>
        _silent is [_, ..] silent
        && new NpgsqlConnectionStringBuilder(connectionString).Host?.Split(',', StringSplitOptions.TrimEntries).Any(silent.Contains)
            == true;

    public void Leave(string name, int port)
    {
        if (HasSeveralHosts)
            Array.Find(_hosts, h => h.Target == (name.Trim('[', ']'), port))?.Leave();
    }

    private void Update()
    {
        lock (_hosts)
            _silent = _hosts.All(static h => h.IsSilent) ? [] : [.. _hosts.Where(static h => h.IsSilent).Select(static h => h.Address)];
    }

    private NpgsqlDataSource Of(IEnumerable<string> addresses, bool balances)
    {
        string list = string.Join(',', addresses);
        return Other($"{list} {balances}", builder =>
        {
            builder.ConnectionStringBuilder.Host = list;
            builder.ConnectionStringBuilder.LoadBalanceHosts &= balances;
            return builder.BuildMultiHost();
        });
    }

    private NpgsqlConnection Probe(string address) =>
        Other(address, builder =>
            {
                NpgsqlConnectionStringBuilder text = builder.ConnectionStringBuilder;
                (text.Host, text.TargetSessionAttributes, text.Pooling) = (address, null, false);
                (text.Timeout, text.CommandTimeout, text.CancellationTimeout) = (Host.ProbeSeconds, Host.ProbeSeconds, -1);
                // Loading types is a query, which can wait for a busy pool.
                builder.ConfigureTypeLoading(static types => types.EnableTypeLoading(false));
                return builder.UsePhysicalConnectionInitializer(null, null).Build();
            })
            .CreateConnection();

    private NpgsqlDataSource Other(string key, Func<NpgsqlDataSourceBuilder, NpgsqlDataSource> build)
    {
        ObjectDisposedException.ThrowIf(_disposed.IsCancellationRequested, this);
        return _others.GetOrAdd(key, _ => new(Build)).Value;

        NpgsqlDataSource Build()
        {
            Enlistments enlistments = new();
            return enlistments.Source = build(_configure(enlistments));
        }
    }

    public void Dispose()
    {
        _disposed.Cancel();
        foreach (NpgsqlDataSource source in Created)
            source.Dispose();
    }
}
