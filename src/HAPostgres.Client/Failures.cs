using System.Data;
using System.Net.Sockets;
using System.Transactions;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Classifies errors by whether a later attempt can succeed.</summary>
/// <remarks><see cref="NpgsqlException.IsTransient"/> is false for several errors that occur during a failover.</remarks>
internal static class Failures
{
    /// <summary>The key in <see cref="Exception.Data"/> of a classification that the exception's type and code do not show.</summary>
    private const string Retryable = "HAPostgres.Retryable";

    /// <summary>PgBouncer reports these configuration errors with the SQLSTATE that it also uses during a failover.</summary>
    private static readonly string[] s_poolerRejections =
    [
        "password authentication failed",
        "SASL authentication failed",
        "certificate authentication failed",
        "no such user",
        "no such database",
        "login rejected",
        "\"trust\" authentication failed",
        "password too long",
        "unsupported ",
        "SSL required",
        "transaction blocks not allowed",
    ];

    /// <summary>Whether a later attempt can succeed without a change to the program or its settings.</summary>
    public static bool MayPass(Exception error) => error.Data[Retryable] as bool? ?? IsTemporaryKind(error);

    /// <summary>Whether no failover can fix the error. Unlike <see cref="MayPass"/>, it does not depend on the time that is left.</summary>
    public static bool IsPermanent(Exception error) =>
        !IsTemporaryKind(error)
        // After a rejected login, PgBouncer quotes the server's error until it tries again.
        || Chain(error)
            .OfType<PostgresException>()
            .Any(static e =>
                e.MessageText.Split("cached error: ") is [_, var quoted]
                && IsPoolerRejection(quoted.Replace(" (server_login_retry)", "", StringComparison.Ordinal))
            );

    private static bool IsTemporaryKind(Exception error) =>
        error switch
        {
            CommitOutcomeUnknownException or OperationCanceledException => false,
            // The COMMIT of a TransactionScope has no token. Only an error from the server proves that it failed.
            TransactionException e => e.InnerException is PostgresException cause && RefusesCommit(cause) && IsTemporary(cause),
            PostgresException e => IsTemporary(e),
            NpgsqlException { InnerException: AggregateException hosts } => !hosts.InnerExceptions.Any(IsRejection)
                && hosts.InnerExceptions.Any(static e => IsNetwork(e) || MayPass(e)),
            NpgsqlException { InnerException: { } cause } => IsNetwork(cause) || MayPass(cause),
            // A session that ends in the middle of an exchange leads to "Received backend message ... while expecting ...".
            NpgsqlException e => IsEveryHostSkipped(e) || e.Message.StartsWith("Received ", StringComparison.Ordinal),
            _ => error.InnerException is { } cause && MayPass(cause),
        };

    public static void MarkFinal(Exception error) => error.Data[Retryable] = false;

    public static bool IsFinal(Exception error) => error.Data[Retryable] is false;

    /// <summary>The inner exception makes <see cref="NpgsqlException.IsTransient"/> true, so that other retry policies also retry.</summary>
    public static NpgsqlException NotCommitted(Exception? reason) =>
        new("The transaction was not committed", new IOException(reason?.Message ?? "The connection was lost.", reason))
        {
            Data = { [Retryable] = true },
        };

    /// <summary>Whether this is Npgsql's error for the use of a connection or transaction that is no longer open.</summary>
    public static bool FollowsBreak(Exception error) =>
        error is InvalidOperationException
        && (
            error.Message.StartsWith("Connection is not open", StringComparison.Ordinal)
            || error.Message.StartsWith("Transaction is already completed", StringComparison.Ordinal)
            || error.Message.StartsWith("This NpgsqlTransaction has completed", StringComparison.Ordinal)
            || error is ObjectDisposedException { ObjectName: nameof(NpgsqlTransaction) }
        );

    /// <summary>Whether Npgsql tried no host, because it has marked all of them as offline.</summary>
    public static bool IsEveryHostSkipped(Exception error) => error.Message.StartsWith("No suitable host", StringComparison.Ordinal);

    public static bool IsPoolExhausted(Exception error) =>
        Chain(error).Any(static e => e.Message.StartsWith("The connection pool has been exhausted", StringComparison.Ordinal));

    /// <summary>Whether a temporary error is a conflict between transactions or a lack of resources, rather than a lost server.</summary>
    public static bool IsOfRunningLeader(Exception error) =>
        error.GetBaseException() is PostgresException e && e.SqlState[..2] is "40" or "53";

    /// <summary>Whether PostgreSQL has rejected a COMMIT. After any other error, the transaction may have committed.</summary>
    public static bool RefusesCommit(PostgresException error) =>
        error.InvariantSeverity == "ERROR" && error.SqlState[..2] is not ("08" or "53" or "57" or "58" or "XX");

    /// <summary>Whether the outcome table or its schema is missing.</summary>
    public static bool IsMissing(PostgresException error) =>
        error.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.InvalidSchemaName;

    /// <summary>The error and its causes, including the error of each host that a multi-host data source tried.</summary>
    public static IEnumerable<Exception> Chain(Exception error) =>
        (
            error switch
            {
                AggregateException all => all.InnerExceptions.SelectMany(Chain),
                { InnerException: { } cause } => Chain(cause),
                _ => [],
            }
        ).Prepend(error);

    /// <summary>Classifies the errors whose meaning depends on the connection. Call it before the connection is closed.</summary>
    /// <param name="connection">The connection on which the error occurred.</param>
    /// <param name="error">The error, or an exception that wraps it.</param>
    /// <param name="async">Whether to use asynchronous I/O.</param>
    /// <param name="rollsBack">
    /// Whether to roll back a failed transaction in the same message, which keeps a transaction pooler on the same server.
    /// </param>
    public static async Task InspectAsync(NpgsqlConnection connection, Exception error, bool async, bool rollsBack = false)
    {
        Exception? cause = Chain(error).FirstOrDefault(static e => e is NpgsqlException);
        if (connection.State != ConnectionState.Open || cause is null || cause.Data.Contains(Retryable))
            return;
        // The server responded to the cancel request, so the statement itself is too slow.
        if (cause.InnerException is TimeoutException)
            MarkFinal(cause);
        else if (cause is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction })
            cause.Data[Retryable] = await EndsOnStandbyAsync(connection, async, rollsBack).ConfigureAwait(false);
    }

    /// <summary>Terminating the session also removes the other connections to that server from Npgsql's pool.</summary>
    private static async Task<bool> EndsOnStandbyAsync(NpgsqlConnection connection, bool async, bool rollsBack)
    {
        using NpgsqlBatch batch = new(connection);
        if (rollsBack)
            batch.BatchCommands.Add(new("ROLLBACK"));
        batch.BatchCommands.Add(
            new("SELECT pg_catalog.pg_terminate_backend(pg_catalog.pg_backend_pid()) WHERE pg_catalog.pg_is_in_recovery()")
        );
        try
        {
            await batch.ExecuteAsync(async).ConfigureAwait(false);
            return false;
        }
        catch (NpgsqlException)
        {
            return connection.State != ConnectionState.Open;
        }
    }

    private static bool IsTemporary(PostgresException error) =>
        error.SqlState switch
        {
            // PostgreSQL names the routine that found a protocol violation, such as a missing parameter. PgBouncer does not.
            PostgresErrorCodes.ProtocolViolation => error.Routine is null && !IsPoolerRejection(error.MessageText),
            PostgresErrorCodes.QueryCanceled
            or PostgresErrorCodes.DatabaseDropped
            or PostgresErrorCodes.ConfigurationLimitExceeded
            or PostgresErrorCodes.TransactionIntegrityConstraintViolation => false,
            string code => code[..2] is "08" or "40" or "53" or "57",
        };

    private static bool IsPoolerRejection(string message) =>
        s_poolerRejections.Any(start => message.StartsWith(start, StringComparison.Ordinal))
        || message.EndsWith("does not exist", StringComparison.Ordinal);

    /// <summary>All hosts route to the same server, so a login that one host rejects cannot succeed through another.</summary>
    private static bool IsRejection(Exception error) => error is PostgresException e ? !IsTemporary(e) : Chain(error).Any(IsFinal);

    private static bool IsNetwork(Exception error) =>
        error is SocketException or TimeoutException or ObjectDisposedException
        || error is IOException and not (FileNotFoundException or DirectoryNotFoundException);
}
