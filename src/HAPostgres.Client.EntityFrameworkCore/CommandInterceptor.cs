using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Starts a transaction for a command that needs one, and sets the timeouts of migrations.</summary>
/// <remarks>If this instance also observes the results, EF Core does not need a composite interceptor.</remarks>
internal sealed class CommandInterceptor(bool observesResults) : CommandResultInterceptor(observesResults)
{
    private const string LeftOut = "ns.nspname NOT IN ('pg_catalog', 'information_schema'";

    /// <summary>
    /// Excludes the schema hapostgres from the provider's check for tables, because EnsureCreated does nothing in a database that has any.
    /// </summary>
    public override DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        if (eventData is { CommandSource: CommandSource.Unknown, ExecuteMethod: DbCommandMethod.ExecuteScalar })
            result.CommandText = result.CommandText.Replace(LeftOut, LeftOut + ", 'hapostgres'", StringComparison.Ordinal);
        return result;
    }

    public override InterceptionResult<int> NonQueryExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result
    ) => ExecutingAsync(command, eventData, result, async: false, CancellationToken.None).GetAwaiter().GetResult();

    public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(ExecutingAsync(command, eventData, result, async: true, cancellationToken));

    public override InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result
    ) => ExecutingAsync(command, eventData, result, async: false, CancellationToken.None).GetAwaiter().GetResult();

    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default
    ) => IsOrdinaryQuery(eventData) ? new(result) : new(ExecutingAsync(command, eventData, result, async: true, cancellationToken));

    public static bool IsQuery(CommandEventData eventData) =>
        eventData.CommandSource is CommandSource.LinqQuery or CommandSource.FromSqlQuery;

    public static bool IsBulkWrite(CommandEventData eventData) =>
        eventData.CommandSource is CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete;

    private static bool IsOrdinaryQuery(CommandEventData eventData) =>
        IsQuery(eventData)
        && eventData.Context is { } context
        && ContextSession.Of(context) is { Migration: null, HasLostSession: false } session
        && Operation.Current?.RepeatsQueriesOf(session) != true;

    private static async Task<InterceptionResult<T>> ExecutingAsync<T>(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<T> result,
        bool async,
        CancellationToken cancel
    )
    {
        if (result.HasResult || eventData.Context is null)
            return result;
        var session = ContextSession.Of(eventData.Context);
        await session.ThrowIfSessionWasLostAsync(async).ConfigureAwait(false);
        if (eventData.CommandSource == CommandSource.Migrations)
            await MigrationCommands.ExecutingAsync(session, command, eventData, async, cancel).ConfigureAwait(false);
        else
            session.Migration?.NoteOtherCommand();
        if (command.Connection is not NpgsqlConnection connection)
            return result;
        if (IsBulkWrite(eventData) && !session.HasTransaction)
        {
            await session.Database.PrepareAsync(connection, async, cancel).ConfigureAwait(false);
            session.CommandTransaction = await connection.TryBeginAsync(async).ConfigureAwait(false);
        }
        else if (IsQuery(eventData) && Operation.Current?.RepeatsQueriesOf(session) == true && !session.HasTransaction)
        {
            if (await QueryEffects.ArePossibleAsync(command, connection, async, cancel).ConfigureAwait(false))
                throw Operation.Current.QueryHasEffects();
            // A stable function can still write through another function. The server rejects a repetition that would write again.
            session.CommandTransaction = await connection.TryBeginAsync(async).ConfigureAwait(false);
            if (session.CommandTransaction is not null)
                await connection.ScalarAsync("SET TRANSACTION READ ONLY", async, cancel).ConfigureAwait(false);
        }
        return result;
    }
}
