using System.Transactions;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Lets one method serve synchronous and asynchronous callers. If <c>async</c> is false, the method blocks, and the returned task is
/// complete.
/// </summary>
internal static class Execution
{
    public static async Task<object?> ScalarAsync(this NpgsqlCommand command, bool async, CancellationToken cancel) =>
        async ? await command.ExecuteScalarAsync(cancel).ConfigureAwait(false) : command.ExecuteScalar();

    public static async Task<object?> ScalarAsync(this NpgsqlConnection connection, string sql, bool async, CancellationToken cancel)
    {
        using NpgsqlCommand command = new(sql, connection);
        return await command.ScalarAsync(async, cancel).ConfigureAwait(false);
    }

    public static Task OpenAsync(this NpgsqlConnection connection, bool async, CancellationToken cancel) =>
        async ? connection.OpenAsync(cancel) : Run(connection.Open);

    public static Task CloseAsync(this NpgsqlConnection connection, bool async) => async ? connection.CloseAsync() : Run(connection.Close);

    public static Task ReloadTypesAsync(this NpgsqlConnection connection, bool async) =>
        async ? connection.ReloadTypesAsync() : Run(connection.ReloadTypes);

    public static Task PrepareAsync(this NpgsqlBatch batch, bool async) => async ? batch.PrepareAsync() : Run(batch.Prepare);

    public static Task ExecuteAsync(this NpgsqlBatch batch, bool async) =>
        async ? batch.ExecuteNonQueryAsync() : Run(() => batch.ExecuteNonQuery());

    public static Task DelayAsync(TimeSpan pause, bool async, CancellationToken cancel) =>
        async ? Task.Delay(pause, cancel) : Run(() => Thread.Sleep(pause));

    /// <summary>Starts a task without the caller's execution context, so that it does not join the caller's transaction or trace.</summary>
    public static void InBackground(Func<Task> work) =>
        ThreadPool.UnsafeQueueUserWorkItem(static start => _ = start(), work, preferLocal: false);

    public static IDisposable WithoutAmbientTransaction() =>
        new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);

    /// <summary>Returns a closed connection of the same data source, including its password.</summary>
    public static NpgsqlConnection Copy(this NpgsqlConnection connection) => (NpgsqlConnection)((ICloneable)connection).Clone();

    private static Task Run(Action action)
    {
        action();
        return Task.CompletedTask;
    }
}
