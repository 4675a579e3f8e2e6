using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A command of a data source. Each execution opens a connection, and waits for a failover if necessary.</summary>
internal sealed class SourceCommand(HostsDataSource source, NpgsqlCommand command) : DbCommand
{
    private int? _timeout;

    [AllowNull]
    public override string CommandText
    {
        get => command.CommandText;
        set => command.CommandText = value;
    }

    public override int CommandTimeout
    {
        get => _timeout ?? Use.DefaultTimeout;
        set => _timeout = command.CommandTimeout = value;
    }

    public override CommandType CommandType
    {
        get => command.CommandType;
        set => command.CommandType = value;
    }

    public override bool DesignTimeVisible { get; set; }

    public override UpdateRowSource UpdatedRowSource
    {
        get => command.UpdatedRowSource;
        set => command.UpdatedRowSource = value;
    }

    protected override DbParameterCollection DbParameterCollection => command.Parameters;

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

    private SingleUse Use => new(source, connection => command.Connection = connection);

    public override void Prepare() => throw SingleUse.NeedsConnection();

    public override void Cancel() => command.Cancel();

    protected override DbParameter CreateDbParameter() => command.CreateParameter();

    public override int ExecuteNonQuery() => Use.Run(command.ExecuteNonQuery);

    public override Task<int> ExecuteNonQueryAsync(CancellationToken cancellationToken) =>
        Use.RunAsync(command.ExecuteNonQueryAsync, cancellationToken);

    public override object? ExecuteScalar() => Use.Run(command.ExecuteScalar);

    public override Task<object?> ExecuteScalarAsync(CancellationToken cancellationToken) =>
        Use.RunAsync(command.ExecuteScalarAsync, cancellationToken);

    protected override DbDataReader ExecuteDbDataReader(CommandBehavior behavior) =>
        Use.Run(() => command.ExecuteReader(behavior | CommandBehavior.CloseConnection));

    protected override async Task<DbDataReader> ExecuteDbDataReaderAsync(CommandBehavior behavior, CancellationToken cancellationToken) =>
        await Use.RunAsync(cancel => command.ExecuteReaderAsync(behavior | CommandBehavior.CloseConnection, cancel), cancellationToken)
            .ConfigureAwait(false);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            command.Dispose();
        base.Dispose(disposing);
    }
}
