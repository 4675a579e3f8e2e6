using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace HAPostgres.Client;

/// <summary>
/// Runs the interceptors of HAPostgres next to the database: last before an operation, and first after it. The application's interceptors
/// then see what they see with <c>UseNpgsql</c>, regardless of when they were added.
/// </summary>
internal sealed class OrderedInterceptors(IServiceProvider services, IEnumerable<IInterceptor> injected) : IInterceptors
{
    private static readonly IInterceptor[] s_first = [new CommandResultInterceptor(observesResults: true), new SaveResultInterceptor()];

    private static readonly IInterceptor[] s_last = Last(observesResults: false);

    private IInterceptor[]? _ordered;
    private IInterceptorAggregator[]? _aggregators;

    public static IInterceptor[] Own { get; } = [new SaveResultInterceptor(), .. Last(observesResults: true)];

    /// <summary>EF Core calls this method for each event. Contexts without interceptors of the application share the results.</summary>
    public TInterceptor? Aggregate<TInterceptor>()
        where TInterceptor : class, IInterceptor =>
        (_ordered ??= Order()) == Own ? (Shared<TInterceptor>.Result ??= new(Combine<TInterceptor>())).Value : Combine<TInterceptor>();

    private static IInterceptor[] Last(bool observesResults) =>
        [new ConnectionInterceptor(), new TransactionInterceptor(), new CommandInterceptor(observesResults), new SaveInterceptor()];

    private TInterceptor? Combine<TInterceptor>()
        where TInterceptor : class, IInterceptor =>
        (TInterceptor?)
            Array
                .FindLast(_aggregators ??= [.. services.GetServices<IInterceptorAggregator>()], static a =>
                    a.InterceptorType == typeof(TInterceptor)
                )!
                .AggregateInterceptors(_ordered!);

    private IInterceptor[] Order()
    {
        IEnumerable<IInterceptor> added = services
            .GetRequiredService<IDbContextOptions>()
            .FindExtension<CoreOptionsExtension>()!
            .Interceptors!;
        return !injected.Any() && added.SequenceEqual(Own)
            ? Own
            : [.. s_first, .. injected, .. added.Where(static i => !Own.Contains(i)), .. s_last];
    }

    private static class Shared<TInterceptor>
    {
        public static StrongBox<TInterceptor?>? Result { get; set; }
    }
}
