using System.Net;
using System.Net.Sockets;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Derives a data source for each port of the cluster from the manifest and the options.</summary>
internal sealed class Endpoints(ClusterDatabase database, HAPostgresOptions options, Action<NpgsqlDataSourceBuilder>? configure)
{
    private readonly Secrets _secrets = new(database, options);

    private readonly string? _hosts =
        options.ConnectionString is null && options.Hosts?.Contains(':') == true
            ? throw new ArgumentException(
                $"HAPostgres:{database.Cluster.Name}:Hosts is '{options.Hosts}'. List the hosts without ports, because the manifest "
                    + "sets the ports. For a server with another port, set ConnectionString."
            )
            : options.Hosts;

    public ClusterDatabase Database => database;

    public bool HasConnectionString => options.ConnectionString is not null;

    public TimeSpan MaxWait => options.MaxWait ?? (1.5 * database.LongestFailover.TimeSpan);

    /// <summary>
    /// If Npgsql resets a session that has prepared statements, the reset costs as much as preparing saves. An application's own
    /// connection string may name a pooler that does not support them.
    /// </summary>
    public bool KeepsPreparedStatements =>
        SharesSessions && Cluster.PgBouncer.MaxPreparedStatements > 0 && options.ConnectionString is null;

    /// <summary>Whether a name resolves to a container on one of this container's networks.</summary>
    public Func<string, bool> IsBeside { get; init; } = Resolves;

    /// <summary>Whether the database replaces the one in the application's connection string.</summary>
    private bool IsTenant { get; init; }

    private ClusterTopology Cluster => database.Cluster;

    private bool SharesSessions => Cluster.PoolModeOf(database.Role.Name) != PoolMode.Session;

    public Endpoints ForDatabase(string name) => new(database with { Name = name }, options, configure) { IsTenant = true };

    public HostsDataSource Pool(Log log) => Source(log, () =>
        {
            PgBouncerTopology pool = Cluster.PgBouncer;
            NpgsqlConnectionStringBuilder text = FromManifest(
                ServiceNames.PgBouncer,
                pool.Unpublished ? null : pool.Hosts,
                options.PoolPort ?? pool.Port,
                ContainerPorts.Pool
            );
            text.MaxPoolSize = Cluster.ClientPoolSizeOf(database.Role.Name);
            // A client cannot reset a session that the pooler shares.
            text.NoResetOnClose = SharesSessions;
            return text;
        });

    public HostsDataSource Leader(Log log) => Proxy(log, options.LeaderPort ?? Cluster.HAProxy.PrimaryPort, ContainerPorts.Primary);

    public HostsDataSource Replicas(Log log) => Proxy(log, options.ReplicasPort ?? Cluster.HAProxy.ReplicasPort, ContainerPorts.Replicas);

    private HostsDataSource Proxy(Log log, int published, int inside) => Source(log, () =>
        {
            HAProxyTopology proxy = Cluster.HAProxy;
            NpgsqlConnectionStringBuilder text = FromManifest(
                ServiceNames.HAProxy,
                proxy.Unpublished ? null : proxy.Hosts,
                published,
                inside
            );
            text.MaxPoolSize = proxy.ClientPoolSize;
            return text;
        });

    private HostsDataSource Source(Log log, Func<NpgsqlConnectionStringBuilder> fromManifest)
    {
        Lazy<string> text = new(() => (options.ConnectionString is { } own ? FromApplication(own) : fromManifest()).ConnectionString);
        return new(new(() => Builder(text.Value), configure, options, MaxWait, _secrets.Explain), log);
    }

    private NpgsqlDataSourceBuilder Builder(string connectionString)
    {
        NpgsqlDataSourceBuilder builder = new(connectionString);
        bool hasPassword = options.ConnectionString is null || (options.Password ?? options.PasswordFile) is not null;
        if (hasPassword && builder.ConnectionStringBuilder is { Password: null, Passfile: null })
            builder.UsePasswordProvider(_ => _secrets.Password(), (_, _) => ValueTask.FromResult(_secrets.Password()));
        return builder;
    }

    /// <param name="service">The service's name in the stack.</param>
    /// <param name="hosts">The hosts that publish the port, or null if it is not published.</param>
    /// <param name="published">The port on the hosts.</param>
    /// <param name="inside">The port on the application network.</param>
    private NpgsqlConnectionStringBuilder FromManifest(string service, IEnumerable<string>? hosts, int published, int inside)
    {
        string name = $"{service}.{Cluster.Domain}";
        bool inSwarm = _hosts is null && (hosts is null || IsBeside(name));
        return new()
        {
            Host = inSwarm ? name : _hosts ?? string.Join(',', hosts!),
            Port = inSwarm ? inside : published,
            Database = IsTenant ? database.Name : options.DatabaseName ?? database.Name,
            Username = database.Role.Name,
            SslMode = SslMode.VerifyFull,
            RootCertificate = _secrets.RootCertificate,
            LoadBalanceHosts = true,
            Timeout = 5,
            HostRecheckSeconds = 1,
            CancellationTimeout = 1000,
            ConnectionIdleLifetime = 15,
            ConnectionPruningInterval = 5,
        };
    }

    private NpgsqlConnectionStringBuilder FromApplication(string connectionString)
    {
        NpgsqlConnectionStringBuilder text = new(connectionString);
        if (IsTenant)
            text.Database = database.Name;
        else if (options.DatabaseName is { } name)
            text.Database ??= name;
        if (text.Host?.Contains(',') != true)
            return text;
        // Other servers may be standbys, so their order must be kept.
        if (!text.ShouldSerialize("Load Balance Hosts") && text.Host.Split(',').All(host => RoutesToLeader(host.Trim(), text.Port)))
            text.LoadBalanceHosts = true;
        // By default, Npgsql waits 15 s for a lost host.
        if (!text.ShouldSerialize(nameof(text.Timeout)))
            text.Timeout = 5;
        return text;
    }

    private bool RoutesToLeader(string host, int defaultPort) =>
        Cluster
            .PgBouncer.Hosts.Select(h => $"{h}:{Cluster.PgBouncer.Port}")
            .Concat(Cluster.HAProxy.Hosts.Select(h => $"{h}:{Cluster.HAProxy.PrimaryPort}"))
            .Contains(host.Contains(':') ? host : $"{host}:{defaultPort}", StringComparer.OrdinalIgnoreCase);

    private static bool Resolves(string name)
    {
        if (Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") != "true")
            return false;
        try
        {
            return Dns.GetHostAddresses(name).Length > 0;
        }
        catch (SocketException)
        {
            // The published ports are also reachable from inside the swarm.
            return false;
        }
    }
}
