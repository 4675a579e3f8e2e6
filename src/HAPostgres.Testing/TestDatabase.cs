using HAPostgres.Runtime.Dev;
using Npgsql;

namespace HAPostgres.Testing;

/// <summary>A fresh database. Disposing it closes its sessions and drops it.</summary>
public sealed class TestDatabase : IAsyncDisposable
{
    private readonly DevConnections _connections;
    private readonly string _role;
    private readonly int _port;
    private readonly Lazy<Task> _drop;

    internal TestDatabase(string name, DatabaseTopology declared, DevConnections connections, ClusterTopology topology, Func<Task> drop)
    {
        (Name, _connections, _role, _port, _drop) = (
            name,
            connections,
            connections.RoleFor(declared) ?? declared.Owner,
            topology.PgBouncer.Port,
            new(drop)
        );
        Dictionary<string, string?> settings = connections.Configuration()!;
        // The most specific section overrides whatever server the application's own configuration names.
        foreach ((string database, string role) in topology.Postgres.Databases.SelectMany(d => connections.Roles.Select(r => (d.Name, r))))
        {
            string section = $"{connections.Section}:Databases:{database}:Roles:{role}";
            foreach ((string key, string value) in connections.Endpoint())
                settings[$"{section}:{key}"] = value;
            settings[$"{section}:Password"] = connections.Password(role);
            if (database == declared.Name)
                settings[$"{section}:DatabaseName"] = name;
        }
        Configuration = settings;
    }

    /// <summary>The generated name of the database.</summary>
    public string Name { get; }

    /// <summary>
    /// Settings for <c>AddInMemoryCollection</c> with which <c>AddHAPostgres</c> uses this database instead of the manifest's.
    /// </summary>
    public IReadOnlyDictionary<string, string?> Configuration { get; }

    /// <summary>Returns an Npgsql connection string for the pooler. It contains the password.</summary>
    /// <param name="role">A role of the manifest. The default is the owner or, if it cannot log in, a role with access.</param>
    public string GetConnectionString(string? role = null)
    {
        role ??= _role;
        NpgsqlConnectionStringBuilder text = _connections.ConnectionString(_port, Name, role);
        (text.Passfile, text.Password) = (null, _connections.Password(role));
        return text.ConnectionString;
    }

    public ValueTask DisposeAsync() => new(_drop.Value);
}
