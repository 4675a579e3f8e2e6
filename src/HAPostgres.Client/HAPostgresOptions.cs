using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace HAPostgres.Client;

/// <summary>
/// What differs between environments. Each value can stand in the configuration, below <c>HAPostgres:&lt;cluster&gt;</c>; what is null
/// comes from the manifest, or lies where Docker mounts secrets.
/// </summary>
public sealed class HAPostgresOptions
{
    private IConfiguration? _section;

    /// <summary>Hosts in place of the manifest's, such as "a,b,c": another cluster that was made from the same manifest.</summary>
    public string? Hosts { get; set; }

    /// <summary>A connection string of Npgsql in place of all that the manifest says, such as for a server on a laptop.</summary>
    public string? ConnectionString { get; set; }

    /// <summary>The role's password. One of the configuration is read for each new connection.</summary>
    public string? Password
    {
        get => field ?? _section?[nameof(Password)];
        set;
    }

    /// <summary>
    /// The file that holds the role's password. It is read for each new connection, so that a changed password needs no restart.
    /// </summary>
    public string? PasswordFile { get; set; }

    /// <summary>The file of the cluster's authority, <c>ca.crt</c>.</summary>
    public string? RootCertificate { get; set; }

    /// <summary>
    /// How long a unit of work is tried again after its first failure. Null is the longest failover that the compiler worked out, and half
    /// of it more.
    /// </summary>
    public TimeSpan? MaxWait { get; set; }

    /// <summary>By hand: binding by reflection would be lost when the application is trimmed.</summary>
    internal static HAPostgresOptions Of(IConfiguration section) =>
        new()
        {
            Hosts = section[nameof(Hosts)],
            ConnectionString = section[nameof(ConnectionString)],
            _section = section,
            PasswordFile = section[nameof(PasswordFile)],
            RootCertificate = section[nameof(RootCertificate)],
            MaxWait = section[nameof(MaxWait)] is { } text ? TimeSpan.Parse(text, CultureInfo.InvariantCulture) : null,
        };
}
