using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace HAPostgres.Client;

/// <summary>
/// Runs the interceptors of HAPostgres next to the database: last before an operation, and first after it. The application's interceptors
/// then see what they see with <c>UseNpgsql</c>, regardless of when they were added.
/// </summary>
internal sealed class OrderedInterceptors(IServiceProvider services, IEnumerable<IInterceptorAggregator> aggregators) : IInterceptors
{
    private static readonly IInterceptor[] s_first = [new CommandResultInterceptor(), new SaveResultInterceptor()];

    private static readonly IInterceptor[] s_last =
    [
        new ConnectionInterceptor(),
        new TransactionInterceptor(),
        new CommandInterceptor(),
        new SaveInterceptor(),
        new EnsureCreatedInterceptor(),
    ];

    private IInterceptor[]? _ordered;

    public static IInterceptor[] Own { get; } = [.. s_first, .. s_last];

    public TInterceptor? Aggregate<TInterceptor>()
        where TInterceptor : class, IInterceptor =>
        (TInterceptor?)aggregators.Last(static a => a.InterceptorType == typeof(TInterceptor)).AggregateInterceptors(_ordered ??= Order());

    private IInterceptor[] Order()
    {
        IEnumerable<IInterceptor> added = services
            .GetRequiredService<IDbContextOptions>()
            .FindExtension<CoreOptionsExtension>()!
            .Interceptors!;
        return [.. s_first, .. services.GetServices<IInterceptor>(), .. added.Where(static i => !Own.Contains(i)), .. s_last];
    }
}
