using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace HAPostgres.Client.Differential;

/// <summary>The client, used as the manual describes.</summary>
internal sealed class ClientApplication(string connectionString) : Application(connectionString)
{
    private readonly HAPostgresDataSource _shop = new(
        Servers.Shop,
        new() { ConnectionString = $"{connectionString};Load Balance Hosts=true", MaxWait = TimeSpan.FromSeconds(30) },
        configure: MapTypes
    );

    public override NpgsqlDataSource Source => _shop.Pool.DataSource;

    public override DbDataSource Pool => _shop.Pool;

    public override DbDataSource Leader => _shop.Leader;

    public override DbDataSource Replicas => _shop.Replicas;

    public override Task ReloadTypes() => _shop.ReloadTypesAsync();

    public override IServiceCollection Services() =>
        new ServiceCollection().AddHAPostgres(
            Servers.Shop,
            new ConfigurationManager { ["HAPostgres:orders:ConnectionString"] = ConnectionString }
        );

    public override Task Run<T>(Func<T> create, Func<T, Task> work) =>
        new Factory<T>(create).RunAsync((context, _) => Count(() => work(context)));

    public override ValueTask DisposeAsync() => _shop.DisposeAsync();

    protected override Task Transact(
        Func<NpgsqlConnection, NpgsqlTransaction, Task> work,
        IsolationLevel? level,
        CancellationToken cancel
    ) =>
        level is null
            ? _shop.RunAsync((connection, transaction, _) => work(connection, transaction), cancel)
            : _shop.RunAsync(level.Value, (connection, transaction, _) => work(connection, transaction), cancel);

    protected override Task Transact(DbContext context, Func<Task> work, IsolationLevel? level) =>
        level is null ? context.RunAsync(_ => work()) : context.RunAsync(level.Value, _ => work());

    protected override Task<T> Query<T>(Func<NpgsqlConnection, Task<T>> read, IsolationLevel? level) =>
        level is null
            ? _shop.ReadAsync((connection, _) => read(connection))
            : _shop.ReadAsync(level.Value, (connection, _) => read(connection));

    protected override Task<T> Query<T>(DbContext context, Func<Task<T>> read) =>
        context.ReadAsync(IsolationLevel.RepeatableRead, _ => read());

    protected override void Use(DbContextOptionsBuilder options) => options.UseHAPostgres(_shop);

    private sealed class Factory<T>(Func<T> create) : IDbContextFactory<T>
        where T : DbContext
    {
        public T CreateDbContext() => create();
    }
}
