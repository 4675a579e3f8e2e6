using Npgsql;

namespace HAPostgres.Client;

/// <summary>What an error says about the cluster, and about the transaction that met it.</summary>
/// <remarks><see cref="NpgsqlException.IsTransient"/> is false for several failures of a failover, such as a former leader's.</remarks>
internal static class Failures
{
    /// <summary>Whether the same may succeed later, since nothing is wrong with the statement itself.</summary>
    public static bool MayPass(Exception error) =>
        error switch
        {
            PostgresException e => e.SqlState[..2] is "08" or "40" or "53" or "57" && e.SqlState is not PostgresErrorCodes.QueryCanceled
                || e.SqlState is PostgresErrorCodes.ReadOnlySqlTransaction,
            NpgsqlException => true,
            _ => false,
        };

    /// <summary>Whether what may pass is a conflict of transactions or a lack of resources, and no lost connection or leader.</summary>
    public static bool IsOfRunningLeader(Exception error) =>
        error.GetBaseException() is PostgresException e && e.SqlState[..2] is "40" or "53";

    /// <summary>Whether PostgreSQL has refused a COMMIT. After any other error it may have taken place.</summary>
    public static bool RefusesCommit(PostgresException error) => error.SqlState[..2] is "22" or "23" or "25" or "40" or "42";

    /// <summary>Whether the table of outcomes, or its schema, is not there.</summary>
    public static bool IsMissing(PostgresException error) =>
        error.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.InvalidSchemaName;
}
