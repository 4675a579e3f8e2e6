using System.Net;
using System.Net.Sockets;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>From the manifest and the options to a data source for each port of the cluster.</summary>
internal sealed class Endpoints(ClusterDatabase database, HAPostgresOptions options, Action<NpgsqlDataSourceBuilder>? configure)
{
    private const string Secrets = "/run/secrets";

    private ClusterTopology Cluster => database.Cluster;

    public HostsDataSource Pool(Log log)
    {
        PgBouncerTopology pool = Cluster.PgBouncer;
        return Source(
            log,
            ServiceNames.PgBouncer,
            pool.Unpublished ? null : pool.Hosts,
            pool.Port,
            ContainerPorts.Pool,
            Cluster.ClientPoolSizeOf(database.Role.Name),
            Cluster.PoolModeOf(database.Role.Name) != PoolMode.Session
        );
    }

    public HostsDataSource Leader(Log log) => Proxy(log, Cluster.HAProxy.PrimaryPort, ContainerPorts.Primary);

    public HostsDataSource Replicas(Log log) => Proxy(log, Cluster.HAProxy.ReplicasPort, ContainerPorts.Replicas);

    private HostsDataSource Proxy(Log log, int published, int inside) =>
        Source(
            log,
            ServiceNames.HAProxy,
            Cluster.HAProxy.Unpublished ? null : Cluster.HAProxy.Hosts,
            published,
            inside,
            Cluster.HAProxy.ClientPoolSize,
            sharesSessions: false
        );

    /// <param name="hosts">Null where none publishes the port.</param>
    private HostsDataSource Source(
        Log log,
        string service,
        IEnumerable<string>? hosts,
        int published,
        int inside,
        int connections,
        bool sharesSessions
    )
    {
        NpgsqlConnectionStringBuilder text = options.ConnectionString is { } own
            ? new(own)
            : new()
            {
                Host = Stated ?? InSwarm(service, inside, hosts is null) ?? string.Join(',', hosts!),
                Port = published,
                Database = database.Name,
                Username = database.Role.Name,
                SslMode = SslMode.VerifyFull,
                RootCertificate = options.RootCertificate ?? Secret("ca.crt", nameof(HAPostgresOptions.RootCertificate)),
                MaxPoolSize = connections,
                ConnectionIdleLifetime = 15,
                ConnectionPruningInterval = 5,
                // Resetting a session is the pooler's business where a session is not the client's for long.
                NoResetOnClose = sharesSessions,
            };
        // Another host is tried after it.
        text.Timeout = Math.Min(text.Timeout, 3);
        text.CancellationTimeout = 1000;
        return new([.. text.Host!.Split(',', StringSplitOptions.TrimEntries).Select(host => Of(text, host, log))], MaxWait, log);
    }

    public TimeSpan MaxWait => options.MaxWait ?? (1.5 * database.LongestFailover.TimeSpan);

    private string? Stated =>
        options.Hosts?.Contains(':') == true
            ? throw new ArgumentException(
                $"HAPostgres:{Cluster.Name}:Hosts is '{options.Hosts}': name hosts only, without ports. Those are the manifest's; a server "
                    + "with another port needs a ConnectionString."
            )
            : options.Hosts;

    private Host Of(NpgsqlConnectionStringBuilder common, string host, Log log)
    {
        NpgsqlDataSourceBuilder builder = new(common.ConnectionString);
        int port = host.LastIndexOf(':');
        bool hasPort = port > 0 && host.IndexOf(':') == port;
        builder.ConnectionStringBuilder.Host = hasPort ? host[..port] : host;
        if (hasPort)
            builder.ConnectionStringBuilder.Port = int.Parse(host[(port + 1)..], System.Globalization.CultureInfo.InvariantCulture);
        if (common.Password is null && options.ConnectionString is null)
            builder.UsePasswordProvider(_ => Password(), (_, _) => ValueTask.FromResult(Password()));
        configure?.Invoke(builder);
        Sockets.KeepAlive(builder.ConnectionStringBuilder);
        return new(builder.Build(), builder.ConnectionStringBuilder.Host, builder.ConnectionStringBuilder.Port, log);
    }

    /// <summary>Whether a name leads to a container of a network that this one is on, too.</summary>
    public Func<string, bool> IsBeside { get; init; } = Resolves;

    /// <summary>
    /// The service's own name and port, where the application runs in the swarm and on the cluster's application network. Nothing is
    /// translated there: the port is the container's, whatever the hosts publish it as.
    /// </summary>
    /// <param name="only">Whether there is no other way.</param>
    private string? InSwarm(string service, int port, bool only)
    {
        string name = $"{service}.{Cluster.Domain}";
        return only || IsBeside(name) ? FormattableString.Invariant($"{name}:{port}") : null;
    }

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
            // The published ports lead to the same place, also from inside of the swarm.
            return false;
        }
    }

    private string Password() =>
        options.Password
        ?? File.ReadAllText(options.PasswordFile ?? Secret(PasswordTarget, nameof(HAPostgresOptions.PasswordFile))).TrimEnd('\r', '\n');

    private string PasswordTarget => $"role_{database.Role.Name}_password";

    /// <summary>
    /// A secret of the cluster that the application's service mounts, by its own name or as the cluster's containers see it.
    /// </summary>
    private string Secret(string target, string setting)
    {
        string[] names = [target, .. Cluster.Secrets.Where(s => s.Target == target).Select(static s => s.Name)];
        string[] files = [.. names.Distinct().Select(static name => $"{Secrets}/{name}")];
        return Array.Find(files, File.Exists)
            ?? throw new InvalidOperationException(
                $"The cluster '{Cluster.Name}' needs a file that is not there: {string.Join(" or ", files)}. "
                    + $"Mount the secret, or name another file with HAPostgres:{Cluster.Name}:{setting} in the configuration."
            );
    }
}
