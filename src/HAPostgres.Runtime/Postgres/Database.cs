using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using Npgsql;

namespace HAPostgres.Runtime.Postgres;

/// <summary>Logs in as the monitor role, over TLS, at any published port.</summary>
internal sealed class Database
{
    private static readonly ScaledLimit s_commandLimit = ScaledLimit.Response(TimeSpan.FromSeconds(30));

    /// <summary>For PgBouncer's new connection to the leader.</summary>
    private static readonly TimeSpan s_connecting = TimeSpan.FromSeconds(1);

    private readonly CommandContext _context;
    private readonly IReadOnlyList<string> _passwords;
    private readonly string _variable;

    public Database(CommandContext context)
    {
        _context = context;
        EnvFile env = context.ReadEnv();
        _variable = context.Topology.Secrets.FirstOrDefault(static s => s.Target == "monitor_password")?.Variable
            ?? "HAPOSTGRES_MONITOR_PASSWORD";
        _passwords = env.Accepted(_variable);
        if (_passwords.Count == 0)
            throw DeployException.PreconditionMissing(
                $"{env.Path} does not contain {_variable}, the password of role {context.Topology.Postgres.MonitorUser}.",
                "For a new cluster, run 'setup'. If the cluster was set up from another machine, run 'secrets fetch'."
            );
    }

    public ScaledLimit ConnectLimit { get; init; } = ScaledLimit.Response(TimeSpan.FromSeconds(20));

    /// <summary>Where every host with a pooler publishes it.</summary>
    public int PoolerPort => _context.Topology.PgBouncer.Port;

    /// <summary>
    /// Logs in at a pooler and asks it for a server connection. PgBouncer tells the first client after a failed server login of that old
    /// failure, however long ago it was, and only then connects anew: one that was told logs in once more. It may take the login by itself
    /// and tell of the failure at the first statement.
    /// </summary>
    /// <returns>The connection, and whether the first login was told of an old failure.</returns>
    public async Task<(NpgsqlConnection Connection, bool OldFailure)> OpenAtPoolerAsync(string address, CancellationToken cancel)
    {
        try
        {
            return (await OpenServerAsync(), false);
        }
        catch (PostgresException e) when (e.MessageText.StartsWith("server login has been failing", StringComparison.Ordinal))
        {
            await Task.Delay(_context.Topology.PgBouncer.ServerLoginRetry.TimeSpan + s_connecting, cancel);
            return (await OpenServerAsync(), true);
        }

        async Task<NpgsqlConnection> OpenServerAsync()
        {
            NpgsqlConnection connection = await OpenAsync(address, PoolerPort, cancel);
            try
            {
                await ScalarAsync<int>(connection, "SELECT 1", cancel);
                return connection;
            }
            catch
            {
                await connection.DisposeAsync();
                throw;
            }
        }
    }

    /// <param name="name">The database; null for the monitor role's own.</param>
    public async Task<NpgsqlConnection> OpenAsync(string address, int port, CancellationToken cancel, string? name = null)
    {
        (address, port) = await _context.Ports.ToAsync(address, port, cancel);
        foreach (string password in _passwords.SkipLast(1))
        {
            try
            {
                return await OpenAsync(address, port, password, name, cancel);
            }
            catch (PostgresException e) when (IsPassword(e))
            {
                // It is being changed: the next one follows.
            }
        }
        return await OpenAsync(address, port, _passwords[^1], name, cancel);
    }

    private Task<NpgsqlConnection> OpenAsync(string address, int port, string password, string? name, CancellationToken cancel)
    {
        NpgsqlConnectionStringBuilder settings = new()
        {
            Host = address,
            Port = port,
            Database = name ?? _context.Topology.Postgres.MonitorUser,
            Username = _context.Topology.Postgres.MonitorUser,
            Password = password,
            // The chain, not the name: an operator may reach a host by any address.
            SslMode = SslMode.VerifyCA,
            RootCertificate = _context.Secrets.CaPath,
            Pooling = false,
            GssEncryptionMode = GssEncryptionMode.Disable,
            Timeout = (int)_context.Scale.Of(ConnectLimit).TotalSeconds,
            CommandTimeout = (int)_context.Scale.Of(s_commandLimit).TotalSeconds,
            ApplicationName = "hapostgres",
        };
        return _context.Swarm.Transport.OpenAsync(settings, cancel);
    }

    public static async Task<int> ExecuteAsync(NpgsqlConnection connection, string sql, CancellationToken cancel)
    {
        await using NpgsqlCommand command = new(sql, connection);
        return await command.ExecuteNonQueryAsync(cancel);
    }

    public static async Task<T> ScalarAsync<T>(NpgsqlConnection connection, string sql, CancellationToken cancel)
    {
        await using NpgsqlCommand command = new(sql, connection);
        return (T)(await command.ExecuteScalarAsync(cancel) ?? throw new InvalidOperationException($"The query returned no rows: {sql}"));
    }

    /// <summary>
    /// Whether a server could not be read, or did not answer as it should: what a check reports. Whoever cancelled is told so instead.
    /// </summary>
    public static bool IsFailure(Exception e, CancellationToken cancel) =>
        !cancel.IsCancellationRequested
        && e
            is NpgsqlException
                or TimeoutException
                or IOException
                or System.Net.Sockets.SocketException
                or OperationCanceledException
                or InvalidOperationException;

    /// <summary>PgBouncer says 08P01 for a wrong password, and for a server connection that broke.</summary>
    private static bool IsPassword(PostgresException e) =>
        e.SqlState is "28P01" or "28000"
        || (e.SqlState == "08P01" && e.MessageText.Contains("authentication", StringComparison.OrdinalIgnoreCase));

    /// <summary>Why a login or a statement failed, with the way out where it is known.</summary>
    public string Explain(Exception e) =>
        e switch
        {
            PostgresException p when IsPassword(p) =>
                $"login rejected: {p.MessageText}. {_variable} in {_context.Secrets.EnvPath} does not match the role's password. Run "
                    + "'secrets fetch' to get the password from the swarm, or set it with ALTER ROLE "
                    + $"{_context.Topology.Postgres.MonitorUser} PASSWORD …",
            PostgresException p => $"{p.MessageText} ({p.SqlState})",
            _ => (e.InnerException ?? e).Message,
        };
}
