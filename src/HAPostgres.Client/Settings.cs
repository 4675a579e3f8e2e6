using System.Globalization;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Reads the options of one database and role. Binding by reflection would not survive trimming.</summary>
internal sealed class Settings
{
    private readonly ClusterDatabase _database;
    private readonly IConfigurationSection _cluster;
    private readonly IConfigurationSection _role;

    /// <summary>The sections that apply, from the most specific to the least specific.</summary>
    private readonly IConfigurationSection[] _sections;

    public Settings(IConfiguration configuration, ClusterDatabase database)
    {
        _database = database;
        _cluster = configuration.GetSection($"HAPostgres:{database.Cluster.Name}");
        _role = _cluster.GetSection($"Roles:{database.Role.Name}");
        IConfigurationSection own = _cluster.GetSection($"Databases:{database.Name}");
        _sections = [own.GetSection($"Roles:{database.Role.Name}"), own, _role, _cluster];
    }

    /// <param name="registered">The application's databases in this cluster, in the order of their registration.</param>
    public HAPostgresOptions Read(IReadOnlyList<ClusterDatabase> registered)
    {
        // Each of these pairs is read from one section, so that a default cannot override the more specific alternative.
        IConfigurationSection? target = With(nameof(HAPostgresOptions.ConnectionString), nameof(HAPostgresOptions.Hosts));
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
            options.ConnectionString = Adapt(new(shared), target!, Password(), registered);
        return options;
    }

    /// <summary>A connection string that several databases or roles share supplies the server, but not another one's identity.</summary>
    private string Adapt(
        NpgsqlConnectionStringBuilder text,
        IConfigurationSection source,
        IConfigurationSection? password,
        IReadOnlyList<ClusterDatabase> registered
    )
    {
        string? named = text.Database ?? text.Username;
        bool namesOther = registered.Any(d => d.Name == named) || _database.Cluster.Postgres.Databases.Any(d => d.Name == named);
        if ((source == _cluster || source == _role) && (namesOther || registered[0].Name != _database.Name))
            text.Database = _database.Name;
        bool isOtherRole =
            source != _role
            && source != _sections[0]
            && text.Username != _database.Role.Name
            && registered.Any(d => d.Role.Name == text.Username && (source == _cluster || d.Name == _database.Name));
        if (isOtherRole)
            (text.Database, text.Username) = (text.Database ?? named, _database.Role.Name);
        if (password is not null && (isOtherRole || Array.IndexOf(_sections, password) < Array.IndexOf(_sections, source)))
            text.Password = null;
        return text.ConnectionString;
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
