using Microsoft.Extensions.Configuration;

namespace HAPostgres.Client;

/// <summary>
/// The settings that differ between environments. <c>AddHAPostgres</c> reads them from the configuration below
/// <c>HAPostgres:&lt;cluster&gt;</c>. A null value selects the manifest's value or the mounted Docker secret.
/// </summary>
public sealed class HAPostgresOptions
{
    /// <summary>Hosts that replace the manifest's, such as "a,b,c", for another cluster that was deployed from the same manifest.</summary>
    public string? Hosts { get; set; }

    /// <summary>The pooler's published port, if it differs from the manifest, as in a development cluster.</summary>
    public int? PoolPort { get; set; }

    /// <summary>The proxy's published port for the leader, if it differs from the manifest.</summary>
    public int? LeaderPort { get; set; }

    /// <summary>The proxy's published port for the replicas, if it differs from the manifest.</summary>
    public int? ReplicasPort { get; set; }

    /// <summary>A database that replaces the manifest's, unless <see cref="ConnectionString"/> names one.</summary>
    public string? DatabaseName { get; set; }

    /// <summary>An Npgsql connection string that replaces the manifest's settings, for example for a local server.</summary>
    public string? ConnectionString { get; set; }

    /// <summary>The role's password. A password in the configuration is read again for each new connection.</summary>
    public string? Password
    {
        get => field ?? PasswordSection?.Invoke()?[nameof(Password)];
        set;
    }

    /// <summary>The file that contains the role's password. It is read for each new connection, so a rotation needs no restart.</summary>
    public string? PasswordFile { get; set; }

    /// <summary>The file that contains the cluster's CA certificate, <c>ca.crt</c>.</summary>
    public string? RootCertificate { get; set; }

    /// <summary>
    /// How long an operation is retried after its first failure. The default is 1.5 times the calculated longest failover.
    /// </summary>
    public TimeSpan? MaxWait { get; set; }

    /// <summary>
    /// How long a host may respond to nothing before the client leaves it and, on Linux, closes its connections. The default is
    /// 2 seconds. Zero turns the check off.
    /// </summary>
    public TimeSpan? SilenceTimeout { get; set; }

    internal Func<IConfiguration?>? PasswordSection { get; init; }
}
