using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace HAPostgres.Client.Differential;

/// <summary>The database access of a scenario: either plain Npgsql and EF Core, or the client.</summary>
internal abstract class Application(string connectionString) : IAsyncDisposable
{
    private int _runs;

    public object? Result { get; set; }

    public int Runs => _runs;

    /// <summary>The same hosts with another database.</summary>
    public string Tenant => $"{connectionString};Database=tenant";

    public abstract DbDataSource Pool { get; }

    public abstract DbDataSource Leader { get; }

    public abstract DbDataSource Replicas { get; }

    /// <summary>The data source that libraries receive.</summary>
    public abstract NpgsqlDataSource Source { get; }

    protected string ConnectionString => connectionString;

    public abstract Task ReloadTypes();

    /// <summary>The services that the application has before it adds a context.</summary>
    public abstract IServiceCollection Services();

    /// <summary>One transaction.</summary>
    public Task Run(Func<NpgsqlConnection, Task> work) => Run((connection, _) => work(connection));

    /// <inheritdoc cref="Run(Func{NpgsqlConnection, Task})"/>
    public Task Run(
        Func<NpgsqlConnection, NpgsqlTransaction, Task> work,
        IsolationLevel? level = null,
        CancellationToken cancel = default
    ) => Transact((connection, transaction) => Count(() => work(connection, transaction)), level, cancel);

    /// <summary>One transaction of a context.</summary>
    public Task Run(DbContext context, Func<Task> work, IsolationLevel? level = null) => Transact(context, () => Count(work), level);

    /// <summary>One transaction of a context that is created for it.</summary>
    public virtual async Task Run<T>(Func<T> create, Func<T, Task> work)
        where T : DbContext
    {
        await using T context = create();
        await Run(context, () => work(context));
    }

    /// <summary>Sets the result. With an isolation level, the query runs in a read-only transaction.</summary>
    public async Task Read<T>(Func<NpgsqlConnection, Task<T>> read, IsolationLevel? level = null) =>
        Result = await Query(connection => Count(() => read(connection)), level);

    /// <summary>Sets the result from a read-only transaction of a context.</summary>
    public async Task Read<T>(DbContext context, Func<Task<T>> read) => Result = await Query(context, () => Count(read));

    public DbContextOptionsBuilder<T> Options<T>()
        where T : DbContext
    {
        DbContextOptionsBuilder<T> options = new();
        Use(options.OneOfMany());
        return options;
    }

    public T Count<T>(Func<T> body)
    {
        Interlocked.Increment(ref _runs);
        return body();
    }

    public abstract ValueTask DisposeAsync();

    protected abstract Task Transact(Func<NpgsqlConnection, NpgsqlTransaction, Task> work, IsolationLevel? level, CancellationToken cancel);

    protected abstract Task Transact(DbContext context, Func<Task> work, IsolationLevel? level);

    protected abstract Task<T> Query<T>(Func<NpgsqlConnection, Task<T>> read, IsolationLevel? level);

    protected abstract Task<T> Query<T>(DbContext context, Func<Task<T>> read);

    protected abstract void Use(DbContextOptionsBuilder options);

    protected static void MapTypes(NpgsqlDataSourceBuilder builder) => builder.MapEnum<Mood>("mood").MapEnum<Size>("size");
}
