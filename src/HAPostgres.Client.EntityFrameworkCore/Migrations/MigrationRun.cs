using System.Data;
using System.Data.Common;
using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// The attempts of one call of EF Core's migrator. An attempt has a lock timeout and is repeated only while everything that a repetition
/// would execute is in one transaction. EF Core skips the migrations that are recorded in the history table.
/// </summary>
/// <param name="session">The session of the context that migrates.</param>
/// <param name="ownsConnection">False if the application has opened the connection, and may have set up its session.</param>
internal sealed class MigrationRun(ContextSession session, bool ownsConnection)
{
    private readonly MigrationLimits _limits = session.Database.MigrationLimits;
    private readonly bool _hasSeeder = HasSeeder(session.Context);
    private readonly Stopwatch _blocked = new();
    private int _longAttempts;
    private bool _isLastAttempt;
    private bool _isPartlyApplied;
    private bool _maySeed;
    private bool _isSeeding;
    private bool _changesSession;
    private bool _hasChangedSession;
    private bool _hasLostSession;
    private bool _isOvertaken;
    private object? _applied;

    /// <summary>The lock timeout for the next statement; null for none.</summary>
    public TimeSpan? LockWait => IsRepeatable && !_isLastAttempt ? _limits.ShortWait * (1 << Math.Min(_longAttempts, 10)) : null;

    /// <summary>Whether the wait must also exceed deadlock_timeout, after which PostgreSQL cancels a blocking autovacuum.</summary>
    public bool WaitsLonger => _longAttempts > 0;

    /// <summary>Whether the work after the next commit may depend on the state of this session.</summary>
    public bool NeedsSession => !ownsConnection || _changesSession;

    private bool IsRepeatable => ownsConnection && !_isPartlyApplied && !_maySeed && !_hasLostSession;

    /// <param name="strategy">Retries after a failover.</param>
    /// <param name="work">EF Core's delegate.</param>
    /// <param name="async">Whether to use asynchronous I/O.</param>
    /// <param name="cancel">Ends the work and the pauses.</param>
    public async Task<T> RunAsync<T>(
        IExecutionStrategy strategy,
        Func<CancellationToken, Task<T>> work,
        bool async,
        CancellationToken cancel
    )
    {
        DbConnection connection = session.Connection.DbConnection;
        session.Migration = this;
        connection.StateChange += OnStateChange;
        try
        {
            while (true)
            {
                (T result, Exception? error) = async
                    ? await strategy.ExecuteAsync(token => AttemptAsync(work, async, token), cancel).ConfigureAwait(false)
                    : strategy.Execute(() => AttemptAsync(work, async, cancel).GetAwaiter().GetResult());
                if (error is null)
                    return result;
                if (!IsRepeatable || !(_isOvertaken || (IsBlocked(error) && !_isLastAttempt)))
                    ExceptionDispatchInfo.Throw(Final(error));
                if (!_isOvertaken)
                    await PauseAsync(async, cancel).ConfigureAwait(false);
            }
        }
        finally
        {
            connection.StateChange -= OnStateChange;
            session.Migration = null;
        }
    }

    /// <summary>Applies one migration, or the commands that a seeder has generated.</summary>
    public async Task<T> ApplyAsync<T>(Func<CancellationToken, Task<T>> work, bool async, CancellationToken cancel)
    {
        _maySeed = _isSeeding;
        T result = await work(cancel).ConfigureAwait(false);
        if (!session.HasTransaction)
            _isPartlyApplied = false;
        NoteIdle();
        if (_hasSeeder)
            await session.ThrowIfSessionWasLostAsync(async).ConfigureAwait(false);
        return result;
    }

    /// <summary>Records that the seeder is next unless a migration is pending. No interceptor can see all that a seeder does.</summary>
    public void NoteIdle() => _maySeed = _hasSeeder;

    /// <summary>A seeder can itself execute the commands of migrations, for example with <c>CreateTables</c>.</summary>
    public void NoteOtherCommand() => _isSeeding = _maySeed;

    /// <summary>Records that a statement may take effect before its migration is recorded.</summary>
    public void NoteUnrecordedEffect() => _isPartlyApplied = true;

    public void NoteSessionChange() => _changesSession = true;

    public void NoteCommit() => _hasChangedSession = _changesSession;

    /// <summary>EF Core releases its lock at each commit, and does not read the history again when it takes the next lock.</summary>
    /// <param name="count">The number of rows in the history table.</param>
    /// <param name="isOwnChange">False if the lock was just acquired.</param>
    public void NoteHistory(object? count, bool isOwnChange)
    {
        (_isOvertaken, _applied) = (IsRepeatable && !isOwnChange && _applied?.Equals(count) == false, count);
        if (_isOvertaken)
            throw new InvalidOperationException("Another instance has applied a migration.");
    }

    private static bool HasSeeder(DbContext context) =>
        context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>() is { Seeder: not null } or { AsyncSeeder: not null };

    private static bool IsBlocked(Exception error) => error is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable };

    /// <returns>An error that the strategy must not retry. The strategy may be the application's, so it never sees that error.</returns>
    private async Task<(T, Exception?)> AttemptAsync<T>(Func<CancellationToken, Task<T>> work, bool async, CancellationToken cancel)
    {
        (_isOvertaken, _applied) = (false, null);
        if (_hasLostSession)
            return (default!, Failures.NotCommitted(null));
        try
        {
            return (await work(cancel).ConfigureAwait(false), null);
        }
        catch (Exception e)
        {
            await session.InspectFailureAsync(session.Connection.DbConnection, async).ConfigureAwait(false);
            if (IsRepeatable && Failures.MayPass(e))
                throw;
            return (default!, e);
        }
    }

    private async Task PauseAsync(bool async, CancellationToken cancel)
    {
        _blocked.Start();
        session.Database.Log.BlockedMigration(_limits.Pause, LockWatch.Describe(session.Watch));
        await Execution.DelayAsync(_limits.Pause, async, cancel).ConfigureAwait(false);
        _isLastAttempt = _blocked.Elapsed >= _limits.Patience;
        if (_blocked.Elapsed >= _limits.ShortPhase)
            _longAttempts++;
    }

    /// <summary>Wraps a transient error to report the state of the migration. No outer strategy may retry it.</summary>
    private Exception Final(Exception error)
    {
        bool isTransient =
            Failures.MayPass(error)
            || ExecutionStrategy.CallOnWrappedException(error, static e => e is NpgsqlException { IsTransient: true });
        Failures.MarkFinal(error);
        if (!isTransient)
            return error;
        string state =
            _isPartlyApplied ? "The migration may be partly applied. Check its statements before you migrate again."
            : _maySeed ? "The seeder may be incomplete. Check its rows before you migrate again."
            : "The recorded migrations are complete. Migrate again to apply the others.";
        string cause = IsBlocked(error) ? LockWatch.Explain(session.Watch) : $"{error.Message.TrimEnd('.')}.";
        return new InvalidOperationException($"The migration failed: {cause} {state}", error);
    }

    /// <summary>A committed migration may have left settings or temporary tables for the following ones.</summary>
    private void OnStateChange(object sender, StateChangeEventArgs e) =>
        _hasLostSession |= _hasChangedSession && e.CurrentState == ConnectionState.Closed;
}
