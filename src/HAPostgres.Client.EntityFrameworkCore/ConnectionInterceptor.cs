using System.Data;
using System.Data.Common;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Supplies the connection of a context, and waits for a failover when it is opened.</summary>
internal sealed class ConnectionInterceptor : DbConnectionInterceptor
{
    public override InterceptionResult<DbConnection> ConnectionCreating(
        ConnectionCreatingEventData eventData,
        InterceptionResult<DbConnection> result
    )
    {
        if (result.HasResult)
            return result;
        var session = ContextSession.Of(eventData.Context!);
        HostsDataSource pool = session.Database.Pool;
        if (eventData.ConnectionId != session.Connection.ConnectionId)
        {
            // The provider's connection to the administrative database.
            if (!session.UsesDataSource)
                return result;
            using NpgsqlConnection template = pool.NewConnection();
            return InterceptionResult<DbConnection>.SuppressWithResult(template.CloneWith(eventData.ConnectionString!));
        }
        return session.UsesDataSource ? InterceptionResult<DbConnection>.SuppressWithResult(pool.NewConnection()) : result;
    }

    public override DbConnection ConnectionCreated(ConnectionCreatedEventData eventData, DbConnection result)
    {
        ContextSession.Of(eventData.Context!).DirectUse.Observe(result);
        return result;
    }

    public override void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData) => EndOpening(eventData);

    public override Task ConnectionOpenedAsync(
        DbConnection connection,
        ConnectionEndEventData eventData,
        CancellationToken cancellationToken = default
    ) => EndOpening(eventData);

    public override void ConnectionFailed(DbConnection connection, ConnectionErrorEventData eventData) => EndOpening(eventData);

    public override Task ConnectionFailedAsync(
        DbConnection connection,
        ConnectionErrorEventData eventData,
        CancellationToken cancellationToken = default
    ) => EndOpening(eventData);

    public override InterceptionResult ConnectionOpening(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) => OpenAsync(connection, eventData, result, async: false, CancellationToken.None).AsTask().GetAwaiter().GetResult();

    public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => OpenAsync(connection, eventData, result, async: true, cancellationToken);

    public override InterceptionResult ConnectionClosing(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) => ClosingAsync(connection, eventData, result, async: false).GetAwaiter().GetResult();

    public override ValueTask<InterceptionResult> ConnectionClosingAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) =>
        ContextSession.Of(eventData.Context!) is { CommandTransaction: null, Failure: null }
            ? new(result)
            : new(ClosingAsync(connection, eventData, result, async: true));

    public override void ConnectionClosed(DbConnection connection, ConnectionEndEventData eventData) =>
        ContextSession.Of(eventData.Context!).ReloadChangedTypesAsync(async: false).GetAwaiter().GetResult();

    public override Task ConnectionClosedAsync(DbConnection connection, ConnectionEndEventData eventData) =>
        ContextSession.Of(eventData.Context!).ReloadChangedTypesAsync(async: true);

    private static async ValueTask<InterceptionResult> OpenAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result,
        bool async,
        CancellationToken cancel
    )
    {
        var session = ContextSession.Of(eventData.Context!);
        bool waits = !result.IsSuppressed && connection is NpgsqlConnection { State: ConnectionState.Closed };
        if (waits && session.Unit is { } unit && eventData.ConnectionId == session.Connection.ConnectionId)
            throw unit.Ended();
        session.DirectUse.IsOpening = true;
        if (!waits || session.OpenMode == OpenMode.NoWait)
            return result;
        try
        {
            await session.Database.Pool.OpenAsync((NpgsqlConnection)connection, async, cancel).ConfigureAwait(false);
        }
        catch (NpgsqlException e) when (session.OpenMode == OpenMode.Probe && MissingDatabase(e) is not null)
        {
            // EF Core's own attempt gets the same error at the place where the provider expects it.
            return default;
        }
        catch (Exception e)
        {
            // EF Core does not call ConnectionFailed for the exception of an interceptor.
            session.DirectUse.IsOpening = false;
            // If a host is down, Npgsql wraps the errors of all hosts, and the provider does not recognize this one.
            if (e is NpgsqlException && MissingDatabase(e) is { } missing)
                ExceptionDispatchInfo.Throw(missing);
            if (e is NpgsqlException && Failures.IsFinal(e))
                Operation.Current?.ExpiredWait = e;
            throw;
        }
        if (session.OpenMode == OpenMode.Open)
            return InterceptionResult.Suppress();
        await ((NpgsqlConnection)connection).CloseAsync(async).ConfigureAwait(false);
        return default;
    }

    private static Task EndOpening(ConnectionEventData eventData)
    {
        ContextSession.Of(eventData.Context!).DirectUse.IsOpening = false;
        return Task.CompletedTask;
    }

    private static PostgresException? MissingDatabase(Exception error) =>
        Failures.Chain(error).OfType<PostgresException>().FirstOrDefault(static e => e.SqlState == PostgresErrorCodes.InvalidCatalogName);

    private static async Task<InterceptionResult> ClosingAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result,
        bool async
    )
    {
        var session = ContextSession.Of(eventData.Context!);
        await session.EndCommandTransactionAsync(async).ConfigureAwait(false);
        await session.InspectFailureAsync(connection, async).ConfigureAwait(false);
        return result;
    }
}
