using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure;

namespace HAPostgres.Client;

/// <summary>Entity Framework Core on a cluster.</summary>
public static class HAPostgresDbContextExtensions
{
    /// <summary>
    /// Uses the database that was added by <c>AddHAPostgres</c>. Queries and <c>SaveChanges</c> wait for a failover, and changes are
    /// committed exactly once.
    /// </summary>
    /// <param name="options">The options of the context.</param>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The name or key of the database, if the application has several.</param>
    /// <param name="configure">As for <c>UseNpgsql</c>.</param>
    public static DbContextOptionsBuilder UseHAPostgres(
        this DbContextOptionsBuilder options,
        IServiceProvider services,
        string? name = null,
        Action<NpgsqlDbContextOptionsBuilder>? configure = null
    ) =>
        options.UseHAPostgres(
            name is null
                ? services.GetRequiredService<HAPostgresDataSource>()
                : services.GetRequiredKeyedService<HAPostgresDataSource>(name),
            configure
        );

    /// <inheritdoc cref="UseHAPostgres(DbContextOptionsBuilder, IServiceProvider, string?, Action{NpgsqlDbContextOptionsBuilder}?)"/>
    public static DbContextOptionsBuilder UseHAPostgres(
        this DbContextOptionsBuilder options,
        HAPostgresDataSource database,
        Action<NpgsqlDbContextOptionsBuilder>? configure = null
    )
    {
        if (configure is not null || !ProviderOptions.TryCopyDefaults(options, database))
            ProviderOptions.Configure(options, database, configure);
        return options;
    }

    /// <summary>
    /// Runs several steps in one transaction that commits exactly once. After a transient failure, the change tracker is restored to its
    /// state before the call and the steps run again. If the context already has a transaction, the steps join it.
    /// </summary>
    /// <remarks>
    /// If a tracked entity has unmapped state, such as domain events, a transient failure causes an exception instead of a retry. Prefer
    /// <c>RunAsync</c> of an <see cref="IDbContextFactory{TContext}"/>, which gives each attempt a new context.
    /// </remarks>
    /// <exception cref="CommitOutcomeUnknownException">The transaction may have committed, and the cluster did not respond in time.</exception>
    public static Task<T> RunAsync<T>(
        this DbContext context,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    ) => context.RunAsync(IsolationLevel.Unspecified, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(DbContext, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    public static Task<T> RunAsync<T>(
        this DbContext context,
        IsolationLevel isolationLevel,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    ) => ContextUnits.RunAsync(context, isolationLevel, readOnly: false, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(DbContext, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    public static Task RunAsync(
        this DbContext context,
        Func<CancellationToken, Task> work,
        CancellationToken cancellationToken = default
    ) => context.RunAsync(IsolationLevel.Unspecified, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(DbContext, Func{CancellationToken, Task{T}}, CancellationToken)"/>
    public static Task RunAsync(
        this DbContext context,
        IsolationLevel isolationLevel,
        Func<CancellationToken, Task> work,
        CancellationToken cancellationToken = default
    ) =>
        context.RunAsync(
            isolationLevel,
            async cancel =>
            {
                await work(cancel).ConfigureAwait(false);
                return true;
            },
            cancellationToken
        );

    /// <summary>
    /// Runs several queries in one <c>READ ONLY</c> transaction, and runs them again after a transient failure. If the context already has
    /// a transaction, the queries join it.
    /// </summary>
    public static Task<T> ReadAsync<T>(
        this DbContext context,
        IsolationLevel isolationLevel,
        Func<CancellationToken, Task<T>> read,
        CancellationToken cancellationToken = default
    ) => ContextUnits.RunAsync(context, isolationLevel, readOnly: true, read, cancellationToken);
}
