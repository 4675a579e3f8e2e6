using System.Globalization;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Reads the options of one database and role. Binding by reflection would not survive trimming.</summary>
internal sealed class Settings
{
    private readonly IConfiguration _configuration;
    private readonly ClusterDatabase _database;
    private readonly IConfigurationSection _cluster;
    private readonly IConfigurationSection _role;

    /// <summary>The sections that apply, from the most specific to the least specific.</summary>
    private readonly IConfigurationSection[] _sections;

    public Settings(IConfiguration configuration, ClusterDatabase database)
    {
        (_configuration, _database) = (configuration, database);
        _cluster = configuration.GetSection($"HAPostgres:{database.Cluster.Name}");
        _role = _cluster.GetSection($"Roles:{database.Role.Name}");
        IConfigurationSection own = _cluster.GetSection($"Databases:{database.Name}");
        _sections = [own.GetSection($"Roles:{database.Role.Name}"), own, _role, _cluster];
    }

    private IConfigurationSection? Target => With(nameof(HAPostgresOptions.ConnectionString), nameof(HAPostgresOptions.Hosts));

    /// <param name="registered">The application's databases in this cluster, in the order of their registration.</param>
    public HAPostgresOptions Read(IReadOnlyList<ClusterDatabase> registered)
    {
        // Each of these pairs is read from one section, so that a default cannot override the more specific alternative.
        IConfigurationSection? target = Target;
        IConfigurationSection? Password() => With(nameof(HAPostgresOptions.Password), nameof(HAPostgresOptions.PasswordFile));
        HAPostgresOptions options = new()
        {
            Hosts = target?[nameof(HAPostgresOptions.Hosts)],
            ConnectionString = target?[nameof(HAPostgresOptions.ConnectionString)],
            PoolPort = Port(nameof(HAPostgresOptions.PoolPort)),
            LeaderPort = Port(nameof(HAPostgresOptions.LeaderPort)),
            ReplicasPort = Port(nameof(HAPostgresOptions.ReplicasPort)),
            // A shared section would redirect all databases to one.
            DatabaseName = _sections[0][nameof(HAPostgresOptions.DatabaseName)] ?? _sections[1][nameof(HAPostgresOptions.DatabaseName)],
            PasswordSection = Password,
            PasswordFile = Password()?[nameof(HAPostgresOptions.PasswordFile)],
            RootCertificate = With(nameof(HAPostgresOptions.RootCertificate))?[nameof(HAPostgresOptions.RootCertificate)],
            MaxWait = Duration(nameof(HAPostgresOptions.MaxWait)),
            SilenceTimeout = Duration(nameof(HAPostgresOptions.SilenceTimeout)),
        };
        if (options is { ConnectionString: "", Hosts: not null })
            options.ConnectionString = null;
        if (options.ConnectionString is { } shared)
        {
            NpgsqlConnectionStringBuilder text = new(shared);
            SelectDatabase(text, target!, options.DatabaseName, registered);
            SelectLogin(text, target!, Password(), registered);
            options.ConnectionString = text.ConnectionString;
        }
        return options;
    }

    /// <summary>Supplies the database if the connection string does not name one.</summary>
    private void SelectDatabase(
        NpgsqlConnectionStringBuilder text,
        IConfigurationSection source,
        string? name,
        IReadOnlyList<ClusterDatabase> registered
    )
    {
        if (text.Database is null)
        {
            // Npgsql's default is the database with the user's name. The first registration keeps it, unless it belongs to another one.
            bool isKnown =
                registered.Any(d => d.Name == text.Username) || _database.Cluster.Postgres.Databases.Any(d => d.Name == text.Username);
            bool usesOwn = (source == _cluster || source == _role) && (isKnown || registered[0].Name != _database.Name);
            text.Database = name ?? (usesOwn ? _database.Name : null);
        }
        else if (
            registered.FirstOrDefault(d => d.Name != _database.Name && new Settings(_configuration, d).Target?.Path == source.Path) is
            { } other
        )
        {
            throw new InvalidOperationException(
                $"{source.Path}:ConnectionString is ambiguous. It names the database '{text.Database}', but applies to both "
                    + $"'{_database.Name}' and '{other.Name}'. Set {_cluster.Path}:Databases:<database>:ConnectionString for each database."
            );
        }
    }

    /// <summary>
    /// If the connection string names the role of another registration, a more specific choice wins: a second registration of the same
    /// database, or a password for this one.
    /// </summary>
    private void SelectLogin(
        NpgsqlConnectionStringBuilder text,
        IConfigurationSection source,
        IConfigurationSection? password,
        IReadOnlyList<ClusterDatabase> registered
    )
    {
        bool hasOwnPassword = password is not null && Array.IndexOf(_sections, password) < Array.IndexOf(_sections, source);
        bool isOtherRole =
            source != _role
            && source != _sections[0]
            && text.Username != _database.Role.Name
            && registered.Any(d => d.Role.Name == text.Username && (d.Name == _database.Name || (source == _cluster && hasOwnPassword)));
        if (isOtherRole)
            (text.Database, text.Username) = (text.Database ?? text.Username, _database.Role.Name);
        if (hasOwnPassword || (isOtherRole && password is not null))
            text.Password = null;
    }

    private IConfigurationSection? With(params string[] keys) =>
        Array.Find(_sections, section => keys.Any(key => section[key] is not null));

    private int? Port(string key)
    {
        if (With(key)?.GetSection(key) is not { } setting)
            return null;
        return ushort.TryParse(setting.Value, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? port
            : throw new FormatException($"{setting.Path} is '{setting.Value}', which is not a port. Use a number from 1 to 65535.");
    }

    private TimeSpan? Duration(string key)
    {
        if (With(key)?.GetSection(key) is not { } setting)
            return null;
        return TimeSpan.TryParse(setting.Value, CultureInfo.InvariantCulture, out TimeSpan value)
            ? value
            : throw new FormatException($"{setting.Path} is '{setting.Value}', which is not a duration. Use hh:mm:ss, such as 00:00:40.");
    }
}
