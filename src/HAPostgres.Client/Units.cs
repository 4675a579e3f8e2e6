using System.Data;
using Npgsql;
using Transaction = System.Transactions.Transaction;

namespace HAPostgres.Client;

/// <summary>Runs units of work, and runs them again after a temporary error.</summary>
internal sealed class Units(HostsDataSource pool, Outcomes outcomes, TimeSpan maxWait, Log log)
{
    public Task<T> InTransactionAsync<T>(
        IsolationLevel level,
        bool readOnly,
        Func<NpgsqlConnection, NpgsqlTransaction, CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        if (WouldEnlist)
        {
            return Task.FromException<T>(
                new InvalidOperationException(
                    "A unit of work has its own transaction and cannot join a TransactionScope. Move the statements of the scope into "
                        + "RunAsync, or use Pool.OpenConnectionAsync inside the scope."
                )
            );
        }
        return RetryAsync(
            async (connection, _) =>
            {
                if (!readOnly)
                    await outcomes.PrepareAsync(connection, async: true, cancel).ConfigureAwait(false);
                await using NpgsqlTransaction transaction = await connection
                    .BeginTransactionAsync(level, readOnly ? NpgsqlTransactionOptions.ReadOnly : NpgsqlTransactionOptions.None, cancel)
                    .ConfigureAwait(false);
                T result = await GuardAsync(connection, transaction, work, cancel).ConfigureAwait(false);
                cancel.ThrowIfCancellationRequested();
                await (
                    readOnly ? transaction.CommitAsync(cancel) : outcomes.CommitAsync(connection, commandTimeout: null, async: true)
                ).ConfigureAwait(false);
                return result;
            },
            cancel
        );
    }

    private static async Task<T> GuardAsync<T>(
        NpgsqlConnection connection,
        NpgsqlTransaction transaction,
        Func<NpgsqlConnection, NpgsqlTransaction, CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        using Unit unit = new(connection, transaction);
        try
        {
            T result = await work(connection, transaction, cancel).ConfigureAwait(false);
            unit.Check();
            return result;
        }
        catch (Exception e) when (unit.IsBroken && Failures.FollowsBreak(e))
        {
            throw Failures.NotCommitted(e);
        }
        catch (Exception e)
        {
            await Failures.InspectAsync(connection, e, async: true, rollsBack: true).ConfigureAwait(false);
            throw;
        }
    }

    public async Task<T> RetryAsync<T>(Func<NpgsqlConnection, CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        Retries retries = new(maxWait, log);
        while (true)
        {
            Exception failure;
            NpgsqlConnection connection = await pool.OpenAsync(retries, validates: false, async: true, cancel).ConfigureAwait(false);
            await using (connection.ConfigureAwait(false))
            {
                using var attempt = Attempt.Begin();
                try
                {
                    return await work(connection, cancel).ConfigureAwait(false);
                }
                catch (Exception e) when (!cancel.IsCancellationRequested)
                {
                    await Failures.InspectAsync(connection, e, async: true).ConfigureAwait(false);
                    log.Advise(e);
                    // A failure also ends an ambient transaction, and its earlier statements cannot be repeated here.
                    if (!Failures.MayPass(e) || WouldEnlist)
                        throw;
                    if (attempt.HasCommitted)
                    {
                        log.NotRepeated(e);
                        throw;
                    }
                    failure = e;
                }
            }
            await retries.WaitAsync(failure, async: true, cancel).ConfigureAwait(false);
        }
    }

    private bool WouldEnlist => Transaction.Current is not null && new NpgsqlConnectionStringBuilder(pool.ConnectionString).Enlist;
}
