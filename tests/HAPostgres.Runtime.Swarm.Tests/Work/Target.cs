using System.Globalization;
using Npgsql;

namespace HAPostgres.Cluster.Work;

/// <summary>The plain server, or one port of the cluster.</summary>
/// <param name="Endpoint">The class in the generated <c>Endpoints</c> that has the Npgsql connection string.</param>
/// <param name="Hosts">The addresses of the hosts.</param>
internal sealed record Target(string Name, string Endpoint, string[] Hosts, int Port, string Password, string RootCertificate)
{
    /// <summary>The example's role, which owns the database of the same name.</summary>
    public const string Role = "odoo";

    /// <summary>If this target is read-only, the target that accepts its writes.</summary>
    public Target? Leader { get; private init; }

    public Target Writer => Leader ?? this;

    /// <summary>Waits until this target shows everything that <see cref="Writer"/> has committed.</summary>
    public Func<Task> WaitForReplay { get; private init; } = static () => Task.CompletedTask;

    public Dictionary<string, string> PasswordVariable => new() { ["PGPASSWORD"] = Password };

    /// <summary>The ports for the leader, the pool and the replicas.</summary>
    public static Target[] PortsOf(DeployedCluster cluster)
    {
        ClusterTopology topology = cluster.Topology;
        Target primary = Create("Primary", topology.HAProxy.PrimaryPort);
        return
        [
            primary,
            Create("Pool", topology.PgBouncer.Port),
            Create("Replicas", topology.HAProxy.ReplicasPort) with
            {
                // The first host's connections to the leader are for the work on that port.
                Leader = primary.StartingAt(2),
                WaitForReplay = () => WaitForReplicas(cluster),
            },
        ];

        Target Create(string endpoint, int port) =>
            new(
                $"port {port}",
                endpoint,
                [.. topology.Hosts.Select(h => cluster.Swarm.Lab.AddressOf(h.Name))],
                port,
                LabCluster.Variable("ROLE_ODOO_PASSWORD"),
                Path.Combine(ExampleSwarm.Secrets, "tls", "ca.crt")
            );
    }

    /// <summary>The same target with another host first. Each proxy limits its direct connections.</summary>
    public Target StartingAt(int host) => this with { Hosts = [.. Hosts.Select((_, i) => Hosts[(i + host) % Hosts.Length])] };

    /// <summary>Opens a session through the first host, without a client-side pool or command timeouts.</summary>
    public async Task<Session> Open()
    {
        NpgsqlConnectionStringBuilder settings = new(ConnectionStrings.Npgsql(this))
        {
            Host = Hosts[0],
            Pooling = false,
            Timeout = 60,
            CommandTimeout = 0,
            CancellationTimeout = 0,
        };
        NpgsqlConnection connection = new(settings.ConnectionString);
        await connection.OpenAsync();
        return new Session(connection);
    }

    /// <summary>Runs SQL in a new session.</summary>
    public async Task<string> Run(string sql)
    {
        await using Session session = await Open();
        return await session.Run(sql);
    }

    /// <summary>A name for a table or schema that no other target uses.</summary>
    public string Own(string name) => string.Create(CultureInfo.InvariantCulture, $"{name}_{Port}");

    /// <summary>The default text of a record would include the password.</summary>
    public override string ToString() => Name;

    private static async Task WaitForReplicas(DeployedCluster cluster)
    {
        string monitor = $"{cluster.ConnectionString(cluster.Topology.PgBouncer.Port)};Timeout=60";
        string position = await Sql.Scalar(monitor, "SELECT pg_current_wal_flush_lsn()::text");
        string replayed = $"SELECT bool_and(replay_lsn >= '{position}') FROM pg_stat_replication";
        await LabCluster.Until(async () => await Sql.Scalar(monitor, replayed) == "True", $"the replicas did not replay {position}");
    }
}
