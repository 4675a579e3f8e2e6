using System.Data;
using Microsoft.EntityFrameworkCore;

namespace HAPostgres.Client;

/// <summary>Transactions that give each attempt a new context.</summary>
public static class HAPostgresContextFactoryExtensions
{
    /// <summary>
    /// Runs several steps in one transaction that commits exactly once. After a transient failure, the steps run again with a new context.
    /// Load or create the entities inside the delegate, and call <c>SaveChangesAsync</c> there.
    /// </summary>
    /// <exception cref="CommitOutcomeUnknownException">The transaction may have committed.</exception>
    public static Task<T> RunAsync<TContext, T>(
        this IDbContextFactory<TContext> contexts,
        Func<TContext, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    )
        where TContext : DbContext => contexts.RunAsync(IsolationLevel.Unspecified, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{TContext, T}(IDbContextFactory{TContext}, Func{TContext, CancellationToken, Task{T}}, CancellationToken)"/>
    public static Task<T> RunAsync<TContext, T>(
        this IDbContextFactory<TContext> contexts,
        IsolationLevel isolationLevel,
        Func<TContext, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    )
        where TContext : DbContext => ContextUnits.RunAsync(contexts, isolationLevel, readOnly: false, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{TContext, T}(IDbContextFactory{TContext}, Func{TContext, CancellationToken, Task{T}}, CancellationToken)"/>
    public static Task RunAsync<TContext>(
        this IDbContextFactory<TContext> contexts,
        Func<TContext, CancellationToken, Task> work,
        CancellationToken cancellationToken = default
    )
        where TContext : DbContext => contexts.RunAsync(IsolationLevel.Unspecified, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{TContext, T}(IDbContextFactory{TContext}, Func{TContext, CancellationToken, Task{T}}, CancellationToken)"/>
    public static Task RunAsync<TContext>(
        this IDbContextFactory<TContext> contexts,
        IsolationLevel isolationLevel,
        Func<TContext, CancellationToken, Task> work,
        CancellationToken cancellationToken = default
    )
        where TContext : DbContext =>
        contexts.RunAsync(
            isolationLevel,
            async (context, cancel) =>
            {
                await work(context, cancel).ConfigureAwait(false);
                return true;
            },
            cancellationToken
        );

    /// <summary>Runs several queries in one <c>READ ONLY</c> transaction, with a new context for each attempt.</summary>
    public static Task<T> ReadAsync<TContext, T>(
        this IDbContextFactory<TContext> contexts,
        IsolationLevel isolationLevel,
        Func<TContext, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken = default
    )
        where TContext : DbContext => ContextUnits.RunAsync(contexts, isolationLevel, readOnly: true, read, cancellationToken);
}
