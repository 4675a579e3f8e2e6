using System.Data;
using System.Data.Common;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A batch of a data source. Each execution opens a connection, and waits for a failover if necessary.</summary>
internal sealed class SourceBatch(HostsDataSource source) : DbBatch
{
    private readonly NpgsqlBatch _batch = new();
    private int? _timeout;

    public override int Timeout
    {
        get => _timeout ?? Use.DefaultTimeout;
        set => _timeout = _batch.Timeout = value;
    }

    protected override DbBatchCommandCollection DbBatchCommands => _batch.BatchCommands;

    protected override DbConnection? DbConnection
    {
        get => throw SingleUse.NeedsConnection();
        set => throw SingleUse.NeedsConnection();
    }

    protected override DbTransaction? DbTransaction
    {
        get => throw SingleUse.NeedsConnection();
        set => throw SingleUse.NeedsConnection();
    }

    private SingleUse Use => new(source, connection => _batch.Connection = connection);

    public override void Prepare() => throw SingleUse.NeedsConnection();

    public override Task PrepareAsync(CancellationToken cancellationToken = default) => throw SingleUse.NeedsConnection();

    public override void Cancel() => _batch.Cancel();

    protected override DbBatchCommand CreateDbBatchCommand() => new NpgsqlBatchCommand();

    public override int ExecuteNonQuery() => Use.Run(_batch.ExecuteNonQuery);

    public override Task<int> ExecuteNonQueryAsync(CancellationToken cancellationToken = default) =>
        Use.RunAsync(_batch.ExecuteNonQueryAsync, cancellationToken);

    public override object? ExecuteScalar() => Use.Run(_batch.ExecuteScalar);

    public override Task<object?> ExecuteScalarAsync(CancellationToken cancellationToken = default) =>
        Use.RunAsync(_batch.ExecuteScalarAsync, cancellationToken);

    protected override DbDataReader ExecuteDbDataReader(CommandBehavior behavior) =>
        Use.Run(() => _batch.ExecuteReader(behavior | CommandBehavior.CloseConnection));

    protected override async Task<DbDataReader> ExecuteDbDataReaderAsync(CommandBehavior behavior, CancellationToken cancellationToken) =>
        await Use.RunAsync(cancel => _batch.ExecuteReaderAsync(behavior | CommandBehavior.CloseConnection, cancel), cancellationToken)
            .ConfigureAwait(false);

    public override void Dispose()
    {
        _batch.Dispose();
        base.Dispose();
    }
}
