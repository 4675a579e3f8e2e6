using System.Data;
using System.Data.Common;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace HAPostgres.Client.Differential;

/// <summary>Npgsql's multi-host data source, with the transactions that a developer would write by hand.</summary>
internal sealed class PlainApplication : Application
{
    public PlainApplication(string connectionString)
        : base(connectionString)
    {
        NpgsqlDataSourceBuilder builder = new($"{connectionString};Load Balance Hosts=true");
        MapTypes(builder);
        Source = builder.Build();
    }

    public override NpgsqlDataSource Source { get; }

    public override DbDataSource Pool => Source;

    public override DbDataSource Leader => Source;

    public override DbDataSource Replicas => Source;

    public override async Task ReloadTypes()
    {
        await using NpgsqlConnection connection = await Source.OpenConnectionAsync();
        await connection.ReloadTypesAsync();
    }

    public override IServiceCollection Services() => new ServiceCollection();

    public override ValueTask DisposeAsync()
    {
        using NpgsqlConnection pooled = new(Source.ConnectionString);
        NpgsqlConnection.ClearPool(pooled);
        return Source.DisposeAsync();
    }

    protected override async Task Transact(
        Func<NpgsqlConnection, NpgsqlTransaction, Task> work,
        IsolationLevel? level,
        CancellationToken cancel
    )
    {
        await using NpgsqlConnection connection = await Source.OpenConnectionAsync(cancel);
        await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync(level ?? IsolationLevel.Unspecified, cancel);
        await work(connection, transaction);
        await transaction.CommitAsync(cancel);
    }

    protected override async Task Transact(DbContext context, Func<Task> work, IsolationLevel? level)
    {
        await using IDbContextTransaction? transaction = context.Database.CurrentTransaction is null
            ? await context.Database.BeginTransactionAsync(level ?? IsolationLevel.Unspecified)
            : null;
        await work();
        if (transaction is not null)
            await transaction.CommitAsync();
    }

    protected override async Task<T> Query<T>(Func<NpgsqlConnection, Task<T>> read, IsolationLevel? level)
    {
        await using NpgsqlConnection connection = await Source.OpenConnectionAsync();
        await using NpgsqlTransaction? transaction = level is null ? null : await connection.BeginTransactionAsync(level.Value);
        if (transaction is not null)
            await connection.ExecuteAsync("SET TRANSACTION READ ONLY");
        return await read(connection);
    }

    protected override async Task<T> Query<T>(DbContext context, Func<Task<T>> read)
    {
        await using IDbContextTransaction transaction = await context.Database.BeginTransactionAsync(IsolationLevel.RepeatableRead);
        await context.Database.ExecuteSqlRawAsync("SET TRANSACTION READ ONLY");
        return await read();
    }

    /// <summary>EnsureDeleted clears the pool of a connection string, but not the pool of a data source.</summary>
    protected override void Use(DbContextOptionsBuilder options) =>
        _ = Source is NpgsqlMultiHostDataSource ? options.UseNpgsql(Source) : options.UseNpgsql(Source.ConnectionString);
}
