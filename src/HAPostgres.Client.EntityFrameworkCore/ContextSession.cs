using System.Data;
using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>How a connection that EF Core is about to open waits for a failover.</summary>
internal enum OpenMode
{
    /// <summary>The interceptor opens the connection in place of EF Core.</summary>
    Open,

    /// <summary>
    /// The interceptor opens and closes the connection, and EF Core opens it again. The <c>Exists</c> method of providers 8 and 9 would
    /// take a suppressed open as evidence that the database exists, and would leave the connection open.
    /// </summary>
    Probe,

    /// <summary>Nothing waits and nothing is retried.</summary>
    NoWait,
}

/// <summary>The state that the interceptors and the execution strategy share for one context.</summary>
internal sealed class ContextSession
{
    private static readonly ConditionalWeakTable<DbContext, ContextSession> s_sessions = [];

    private NpgsqlConnection? _reopened;
    private Transaction? _watched;

    private ContextSession(DbContext context)
    {
        IDbContextOptions options = context.GetService<IDbContextOptions>();
        Context = context;
        DirectUse = new(this);
        Database = options.FindExtension<HAPostgresOptionsExtension>()!.Database;
        Connection = context.GetService<IRelationalConnection>();
        OpenMode = options.FindExtension<CoreOptionsExtension>()?.InternalServiceProvider is null ? OpenMode.Open : OpenMode.Probe;
    }

    public static ContextSession Of(DbContext context) => s_sessions.GetValue(context, static c => new(c));

    /// <returns>Null if the context uses another provider.</returns>
    public static ContextSession? Find(DbContext context) =>
        s_sessions.TryGetValue(context, out ContextSession? session) ? session
        : context.GetService<IDbContextOptions>().FindExtension<HAPostgresOptionsExtension>() is null ? null
        : Of(context);

    public DbContext Context { get; }

    public HAPostgresDataSource Database { get; }

    public IRelationalConnection Connection { get; }

    public DirectUse DirectUse { get; }

    public OpenMode OpenMode { get; set; }

    /// <summary>The running call of <c>RunAsync</c> or <c>ReadAsync</c>.</summary>
    public ContextUnit? Unit { get; set; }

    /// <summary>The last transaction that EF Core started.</summary>
    public StartedTransaction? Transaction { get; set; }

    /// <summary>Whether the transaction that EF Core is about to start is that of <c>ReadAsync</c>.</summary>
    public bool BeginsReadOnly { get; set; }

    /// <summary>The transaction around a single command, which EF Core does not know.</summary>
    public NpgsqlTransaction? CommandTransaction { get; set; }

    /// <summary>Whether <c>AutoTransactionBehavior</c> was changed for the running <c>SaveChanges</c>.</summary>
    public bool ForcesTransaction { get; set; }

    /// <summary>Whether a migration has changed types since they were last loaded.</summary>
    public bool HasChangedTypes { get; set; }

    /// <summary>The running migration, if the execution strategy can retry.</summary>
    public MigrationRun? Migration { get; set; }

    /// <summary>Observes the running statement of a migration, or has observed the last one that failed.</summary>
    public LockWatch? Watch { get; set; }

    /// <summary>EF Core's migrator checks that the database exists immediately before it opens the connection.</summary>
    public bool WasClosedAtExists { get; set; }

    public bool IsClosed => Connection.DbConnection.State == ConnectionState.Closed;

    /// <summary>Whether the session ended during a successful commit, and the connection has not been closed since.</summary>
    public bool HasLostSession => _reopened is not null;

    /// <summary>The last failure that has not been inspected.</summary>
    public Exception? Failure { get; set; }

    /// <summary>Whether the context connects with the settings of its data source, and not with settings from the application.</summary>
    public bool UsesDataSource => Connection.ConnectionString == Database.Pool.DataSource.ConnectionString;

    public bool HasSystemTransaction => SystemTransaction is not null;

    /// <summary>The provider searches the connection string whenever it is asked for the ambient transaction.</summary>
    private Transaction? SystemTransaction =>
        Connection is ITransactionEnlistmentManager manager
            ? manager.EnlistedTransaction ?? (System.Transactions.Transaction.Current is null ? null : manager.CurrentAmbientTransaction)
            : null;

    public bool HasTransaction => Unit is not null || Connection.CurrentTransaction is not null || HasSystemTransaction;

    /// <summary>Whether a context has saved or pending changes, and has been neither disposed nor returned to its pool.</summary>
    public static bool HoldsChanges(DbContext context, DbContextId id, bool hasSaved)
    {
        try
        {
            return context.ContextId == id && (context.ChangeTracker.HasChanges() || hasSaved);
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>Makes the commit of the ambient or enlisted transaction prevent a retry of the running attempts.</summary>
    public void WatchSystemTransaction()
    {
        if (Attempt.Current is null || SystemTransaction is not { } transaction || transaction == _watched)
            return;
        _watched = transaction;
        transaction.TransactionCompleted += static (_, e) =>
        {
            if (e.Transaction!.TransactionInformation.Status != TransactionStatus.Aborted)
                Attempt.NoteCommit();
        };
    }

    /// <summary>Whether the connection has a transaction that was started without EF Core.</summary>
    public async Task<bool> HasForeignTransactionAsync(bool async) =>
        Connection.DbConnection is NpgsqlConnection { State: ConnectionState.Open } connection
        && await connection.HasTransactionAsync(async).ConfigureAwait(false);

    public async Task EndCommandTransactionAsync(bool async)
    {
        if (CommandTransaction is not { } transaction)
            return;
        CommandTransaction = null;
        await transaction.EndAsync(async).ConfigureAwait(false);
    }

    /// <summary>Classifies the last failure. The connection must still be open, and its transaction must have ended.</summary>
    public async Task InspectFailureAsync(DbConnection connection, bool async)
    {
        (Exception? failure, Failure) = (Failure, null);
        if (failure is not null && connection is NpgsqlConnection { State: ConnectionState.Open } open && !HasSystemTransaction)
            await Failures.InspectAsync(open, failure, async).ConfigureAwait(false);
    }

    /// <summary>Npgsql caches types for each host, and the provider reloads at most one cache.</summary>
    public Task ReloadChangedTypesAsync(bool async)
    {
        (bool hasChanged, HasChangedTypes) = (HasChangedTypes, false);
        return hasChanged && UsesDataSource ? Database.ReloadTypesAsync(async, CancellationToken.None) : Task.CompletedTask;
    }

    /// <summary>Commits with a token.</summary>
    public async Task CommitAsync(NpgsqlConnection connection, bool async)
    {
        Operation.Current?.ThrowIfRefused();
        await Database.CommitAsync(connection, Connection.CommandTimeout, async).ConfigureAwait(false);
        if (connection.State == ConnectionState.Open)
            return;
        // The commit was resolved and the session is gone. EF Core does not reveal whether the application holds the connection open.
        // If it does not, EF Core closes the reopened connection right after the commit.
        Unit?.Dispose();
        try
        {
            await Database.Pool.OpenAsync(connection, async, CancellationToken.None).ConfigureAwait(false);
        }
        catch (NpgsqlException)
        {
            // The commit has succeeded, so it must not throw. The next command reports that the cluster is unreachable.
            return;
        }
        _reopened = connection;
        connection.StateChange += OnReopenedClosed;
    }

    /// <summary>Throws once if the application holds a connection open whose session ended during a successful commit.</summary>
    public async Task ThrowIfSessionWasLostAsync(bool async)
    {
        if (_reopened is not { } connection)
            return;
        await connection.CloseAsync(async).ConfigureAwait(false);
        if (Transaction?.Migration is not null || Migration is not null)
        {
            NpgsqlException lost = new("The connection was lost after a commit, and its session state is gone", new IOException());
            Failures.MarkFinal(lost);
            throw lost;
        }
        throw new InvalidOperationException(
            "The previous transaction was committed, but the explicitly opened connection was lost during the commit. Its session state "
                + "(settings, temporary tables, advisory locks) is gone. Close and open the connection, and set up the session again."
        );
    }

    private void OnReopenedClosed(object sender, StateChangeEventArgs e)
    {
        ((DbConnection)sender).StateChange -= OnReopenedClosed;
        _reopened = null;
    }
}

/// <summary>What is known about a transaction that EF Core started.</summary>
internal sealed class StartedTransaction(Guid id, bool isRead)
{
    public Guid Id => id;

    /// <summary>Whether it is the read-only transaction of <c>ReadAsync</c>.</summary>
    public bool IsRead => isRead;

    /// <summary>Why the outcome table is not available. This matters only if the transaction writes.</summary>
    public Exception? MissingOutcomes { get; set; }

    /// <summary>Whether the transaction is known not to be read-only.</summary>
    public bool IsWritable { get; set; }

    /// <summary>The number of statements of <c>SaveChanges</c>.</summary>
    public int SavedStatements { get; set; }

    public MigrationTransaction? Migration { get; set; }

    public bool ChangesTypes { get; set; }
}
