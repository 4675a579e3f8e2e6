using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure;

namespace HAPostgres.Client;

/// <summary>Entity Framework Core on a cluster.</summary>
public static class HAPostgresDbContextExtensions
{
    /// <summary>
    /// Uses the database that was added by <c>AddHAPostgres</c>. Queries and <c>SaveChanges</c> wait a failover out, and what is saved is
    /// committed exactly once.
    /// </summary>
    /// <param name="options">The options of the context.</param>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The database's name, where an application has several.</param>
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
    ) =>
        options
            .UseNpgsql(
                database.Pool,
                npgsql =>
                {
                    npgsql.ExecutionStrategy(dependencies => new FailoverStrategy(dependencies, database));
                    configure?.Invoke(npgsql);
                }
            )
            .AddInterceptors(new CommitInterceptor(database), new EnsureCreatedInterceptor());

    /// <summary>
    /// Runs several steps as one transaction that commits exactly once. After a failover they run again, with nothing tracked: load inside
    /// what they change.
    /// </summary>
    public static Task<T> RunAsync<T>(
        this DbContext context,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    )
    {
        if (context.ChangeTracker.HasChanges())
            throw new InvalidOperationException(
                "Changes from before RunAsync would be lost when it runs again: make them inside, or save them first."
            );
        return context
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(
                async cancel =>
                {
                    context.ChangeTracker.Clear();
                    IDbContextTransaction transaction = await context.Database.BeginTransactionAsync(cancel).ConfigureAwait(false);
                    await using (transaction.ConfigureAwait(false))
                    {
                        T result = await work(cancel).ConfigureAwait(false);
                        await transaction.CommitAsync(cancel).ConfigureAwait(false);
                        return result;
                    }
                },
                cancellationToken
            );
    }
}
