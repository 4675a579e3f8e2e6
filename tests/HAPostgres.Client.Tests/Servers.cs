using Npgsql;

namespace HAPostgres.Client;

/// <summary>A leader, its synchronous replica, and two hosts that lead to the leader.</summary>
public sealed class Servers : IDisposable
{
    /// <summary>Settings for tests in which no host is silent, so that a slow login or cancel request is not a failure.</summary>
    internal const string LongTimeouts = ";Timeout=60;Cancellation Timeout=20000";

    private readonly string _folder = Directory.CreateTempSubdirectory("hapostgres-").FullName;
    private Server _replica;

    public Servers()
        : this(settings: "") { }

    /// <param name="settings">Further lines for postgresql.conf.</param>
    internal Servers(string settings)
    {
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_folder, (UnixFileMode)0b111_111_111);
        (LeadingServer, _replica) = (new(_folder, TestPorts.Reserve()), new(_folder, TestPorts.Reserve()));
        LeadingServer.Make(settings);
        LeadingServer.Sql("CREATE ROLE shop LOGIN");
        LeadingServer.Sql("CREATE DATABASE shop OWNER shop");
        _replica.Follow(LeadingServer);
        Lead(LeadingServer.Port);
    }

    internal Server LeadingServer { get; private set; }

    internal Server Replica => _replica;

    internal Relay[] Hosts { get; } = [new(), new()];

    /// <summary>How many COMMITs were lost on their way.</summary>
    internal int Lost => Hosts.Sum(static h => h.Lost);

    /// <summary>Loses the next COMMIT at each host.</summary>
    internal void Lose(Loss loss)
    {
        foreach (Relay host in Hosts)
            host.Next = loss;
    }

    /// <summary>Kills the process that serves a connection once it has the COMMIT, and before the client has an answer.</summary>
    internal void KillAtCommit(NpgsqlConnection connection)
    {
        Relay host = Hosts.Single(h => h.Port == connection.Port);
        (host.Backend, host.Next) = (connection.ProcessID, Loss.Server);
    }

    /// <summary>As an application has it on its own machine.</summary>
    internal HAPostgresDataSource Connect() => new(Shop, Options());

    /// <summary>With the settings that the client derives for a pool mode, but directly to the leader and without TLS.</summary>
    internal HAPostgresDataSource ConnectByManifest(PoolMode mode) =>
        new(
            Shop with
            {
                Cluster = Shop.Cluster with { PgBouncer = Shop.Cluster.PgBouncer with { PoolMode = mode, Port = LeadingServer.Port } },
            },
            new() { Hosts = "127.0.0.1", RootCertificate = "unused" },
            configure: static npgsql => npgsql.ConnectionStringBuilder.SslMode = SslMode.Disable
        );

    internal HAPostgresOptions Options(TimeSpan? maxWait = null) =>
        new()
        {
            ConnectionString =
                $"Host={string.Join(',', Hosts.Select(static h => $"127.0.0.1:{h.Port}"))};Username=shop;Database=shop;SSL "
                + "Mode=Disable;Maximum Pool Size=20;Load Balance Hosts=true",
            MaxWait = maxWait ?? TimeSpan.FromMinutes(2),
        };

    internal static ClusterDatabase Shop { get; } =
        new(
            ManifestCompiler.Compile(new("cluster.hapg.json", """{ "name": "orders", "hosts": ["a", "b", "c"] }""")).Topology!,
            "shop",
            new("shop"),
            Duration.FromSeconds(20)
        );

    /// <summary>Kills the leader, promotes its replica, and has the former leader follow that.</summary>
    internal void FailOver()
    {
        LeadingServer.Kill();
        Lead(0);
        _replica.Promote();
        (LeadingServer, _replica) = (_replica, LeadingServer);
        Lead(LeadingServer.Port);
        _replica.Follow(LeadingServer);
    }

    /// <summary>Promotes the replica while the former leader keeps running. The hosts still route to the former leader.</summary>
    internal Server Overlap()
    {
        _replica.Sql("ALTER SYSTEM SET synchronous_standby_names = ''");
        StopReplication();
        _replica.Promote();
        (LeadingServer, _replica) = (_replica, LeadingServer);
        return _replica;
    }

    /// <summary>Stops the former leader, routes the hosts to its successor, and restores replication.</summary>
    internal void EndOverlap()
    {
        _replica.StopImmediately();
        Lead(LeadingServer.Port);
        _replica.Follow(LeadingServer);
    }

    /// <summary>Has the hosts lead to a port, or nowhere with 0.</summary>
    internal void Lead(int port)
    {
        foreach (Relay host in Hosts)
            host.Leader = port;
    }

    /// <summary>Cuts the replica off from its leader, whose commits go on waiting for it.</summary>
    internal void StopReplication()
    {
        _replica.Sql("ALTER SYSTEM SET primary_conninfo = ''");
        _replica.Sql("SELECT pg_reload_conf()");
        LeadingServer.Until("SELECT count(*) FROM pg_stat_replication", "0");
    }

    public void Dispose()
    {
        foreach (Relay host in Hosts)
            host.Dispose();
        LeadingServer.Dispose();
        _replica.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
