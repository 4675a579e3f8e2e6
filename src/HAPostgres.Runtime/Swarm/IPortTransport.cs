using System.Net.Security;
using Npgsql;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Opens connections from this machine to the ports of the cluster's hosts. The simulator replaces it.</summary>
internal interface IPortTransport
{
    /// <summary>Returns whether an IP address belongs to this machine.</summary>
    bool IsLocal(string address);

    /// <summary>Returns this machine's address on the route to an IPv4 address, or null if there is no route.</summary>
    string? SourceFor(string address);

    /// <summary>Opens a TCP connection.</summary>
    Task<Stream> ConnectAsync(string address, int port, CancellationToken cancel);

    /// <summary>Creates the handler for requests to the status port.</summary>
    HttpMessageHandler CreateHandler(SslClientAuthenticationOptions tls, TimeSpan connectTimeout);

    /// <summary>Logs in to PostgreSQL or PgBouncer.</summary>
    Task<NpgsqlConnection> OpenAsync(NpgsqlConnectionStringBuilder settings, CancellationToken cancel);
}
