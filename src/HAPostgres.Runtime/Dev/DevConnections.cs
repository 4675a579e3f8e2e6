using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Secrets;
using Npgsql;

namespace HAPostgres.Runtime.Dev;

/// <summary>The settings with which applications on this machine connect to a development cluster.</summary>
internal sealed class DevConnections(DevSession session, ClusterTopology topology)
{
    private const string Address = "127.0.0.1";

    private readonly EnvFile _env = session.Secrets.ReadEnv();

    /// <summary>The configuration section of HAPostgres.Client, which knows the cluster by the manifest's name.</summary>
    public string Section => $"HAPostgres:{session.Source.Name}";

    public IEnumerable<string> Roles => topology.Postgres.Roles.Where(static r => r.HasPassword).Select(static r => r.Name);

    private string Passfile => Path.Combine(session.Directory, "pgpass");

    /// <summary>The owner or, if it cannot log in, a role that has access to the database. Null if there is none.</summary>
    public string? RoleFor(DatabaseTopology database) =>
        database
            .Grants.Select(static g => g.Role)
            .Prepend(database.Owner)
            .SelectMany(name => topology.Postgres.Roles.Where(r => r.MemberOf.Contains(name)).Select(static r => r.Name).Prepend(name))
            .FirstOrDefault(Roles.Contains);

    /// <summary>The role's password is in a file, so the result can be printed.</summary>
    public NpgsqlConnectionStringBuilder ConnectionString(int port, string database, string role)
    {
        NpgsqlConnectionStringBuilder text = new()
        {
            Host = Address,
            Port = port,
            Database = database,
            Username = role,
            Passfile = Passfile,
            SslMode = SslMode.VerifyFull,
            RootCertificate = session.Secrets.CaPath,
        };
        if (port == topology.PgBouncer.Port && topology.PoolModeOf(role) != PoolMode.Session)
            text.NoResetOnClose = true;
        return text;
    }

    public string Password(string role) =>
        (PsqlSession.Variable(topology, role) is { } variable ? _env[variable] : null)
        ?? throw DeployException.BadUsage($"{_env.Path} has no password for the role {role}.", $"Use one of: {string.Join(", ", Roles)}.");

    /// <summary>The options of HAPostgres.Client that select the cluster, relative to a configuration section.</summary>
    public Dictionary<string, string> Endpoint() =>
        new()
        {
            // Hides a connection string in appsettings.json, which would take precedence.
            ["ConnectionString"] = "",
            ["Hosts"] = Address,
            ["PoolPort"] = $"{topology.PgBouncer.Port}",
            ["LeaderPort"] = $"{topology.HAProxy.PrimaryPort}",
            ["ReplicasPort"] = $"{topology.HAProxy.ReplicasPort}",
            ["RootCertificate"] = session.Secrets.CaPath,
        };

    public Dictionary<string, string> Configuration() =>
        Endpoint()
            .Concat(Roles.Select(r => KeyValuePair.Create($"Roles:{r}:Password", Password(r))))
            .ToDictionary(s => $"{Section}:{s.Key}", static s => s.Value);

    public void WritePassfile() => PrivateFile.Write(Passfile, string.Concat(Roles.Select(r => $"{Address}:*:*:{r}:{Password(r)}\n")));
}
