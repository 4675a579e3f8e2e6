using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace HAPostgres.Client.Analyzers;

/// <summary>
/// Entity Framework's contexts and Npgsql's data sources: where each leads is said in one place, and what is done with it stands in others.
/// Both are known when the whole project has been seen.
/// </summary>
internal sealed class Services(Routes routes, INamedTypeSymbol dataSource)
{
    private readonly ConcurrentBag<(INamedTypeSymbol? Service, Route Route)> _connected = [];
    private readonly ConcurrentBag<(INamedTypeSymbol Service, Action<Route, Action<Diagnostic>> Check)> _waiting = [];
    private readonly ConcurrentDictionary<INamedTypeSymbol, bool> _saved = new(SymbolEqualityComparer.Default);
    private readonly ConcurrentBag<(INamedTypeSymbol Context, Diagnostic Found)> _unsafeIfSaved = [];
    private volatile bool _registersPool;

    /// <summary>Calls back with the way to the database, once it is known.</summary>
    public void WhenConnected(INamedTypeSymbol service, Action<Route, Action<Diagnostic>> check) => _waiting.Add((service, check));

    /// <summary>Reports what is wrong if the project saves changes with the context.</summary>
    public void WhenSaved(INamedTypeSymbol context, Diagnostic found) => _unsafeIfSaved.Add((context, found));

    /// <param name="found">What is wrong if the context reads from replicas.</param>
    public void Saves(INamedTypeSymbol context, Diagnostic found)
    {
        _saved[context] = true;
        WhenConnected(context, (route, report) =>
        {
            if (route.Port == Port.Replicas)
                report(found);
        });
    }

    /// <summary>Takes note of a call that says where a service leads.</summary>
    public void Call(IInvocationOperation call, ISymbol place)
    {
        switch (call.TargetMethod.Name)
        {
            case "UseHAPostgres" or "UseNpgsql" or "AddNpgsql":
                _connected.Add((ConfiguredBy(call, place), RouteOf(call)));
                break;
            case "AddNpgsqlDataSource" or "AddNpgsqlSlimDataSource" or "AddMultiHostNpgsqlDataSource":
                _connected.Add((dataSource, RouteOf(call)));
                break;
            case "AddHAPostgres" or "AddKeyedHAPostgres":
                _registersPool = true;
                break;
            case "Create" or "Build" or "BuildMultiHost" when IsSame(call.Type, dataSource) || IsSame(call.Type?.BaseType, dataSource):
                _connected.Add((dataSource, routes.Of(call)));
                break;
        }
    }

    /// <param name="use"><c>UseHAPostgres</c>, <c>UseNpgsql</c> or <c>AddNpgsql</c>.</param>
    public Route RouteOf(IInvocationOperation use) =>
        use.TargetMethod.Name == "UseHAPostgres"
            ? routes.OfClient
            : use.Arguments.Select(a => routes.Of(a.Value)).FirstOrDefault(static r => r.Port != Port.Unknown);

    public void End(CompilationAnalysisContext end)
    {
        if (_waiting.IsEmpty && _unsafeIfSaved.IsEmpty)
            return;
        foreach ((INamedTypeSymbol service, Action<Route, Action<Diagnostic>> check) in _waiting)
        {
            // One whose type is not said may be any.
            Route[] ways =
            [
                .. _connected
                    .Where(c => c.Service is null || IsSame(c.Service, service))
                    .Select(static c => c.Route with { Said = null })
                    .Distinct(),
            ];
            // The client registers an NpgsqlDataSource for the pool, so a data source with another route is not the only one.
            if (ways is [var way] && !(_registersPool && IsSame(service, dataSource) && way.Port != Port.Pool))
                check(way, end.ReportDiagnostic);
        }
        foreach ((INamedTypeSymbol context, Diagnostic found) in _unsafeIfSaved)
        {
            if (_saved.ContainsKey(context))
                end.ReportDiagnostic(found);
        }
    }

    /// <returns>The type of the context that a call sets up; null where the code around it does not say.</returns>
    public static INamedTypeSymbol? ConfiguredBy(IInvocationOperation use, ISymbol place) =>
        Calls
            .Around(use)
            .Prepend(use)
            .SelectMany(static call => call.TargetMethod.TypeArguments.Reverse())
            .Concat(TypeArgumentsOf(use.Arguments.FirstOrDefault()?.Value))
            .Append(place.ContainingType)
            .OfType<INamedTypeSymbol>()
            .FirstOrDefault(IsContext);

    /// <summary>As of <c>DbContextOptionsBuilder&lt;Shop&gt;</c>.</summary>
    private static IEnumerable<ITypeSymbol> TypeArgumentsOf(IOperation? options) =>
        options is IConversionOperation conversion ? TypeArgumentsOf(conversion.Operand)
        : options?.Type is INamedTypeSymbol type ? type.TypeArguments
        : Array.Empty<ITypeSymbol>();

    /// <returns>
    /// The type of the service that an operation comes from, as in <c>shop.Database</c> or <c>source.OpenConnection()</c>; null for others.
    /// </returns>
    public INamedTypeSymbol? Of(IOperation? operation)
    {
        while (operation is not null && !IsContext(operation.Type) && !IsSame(operation.Type, dataSource))
        {
            operation = operation switch
            {
                IPropertyReferenceOperation property => property.Instance,
                IInvocationOperation call => call.Instance ?? call.Arguments.FirstOrDefault()?.Value,
                IConversionOperation conversion => conversion.Operand,
                IAwaitOperation await => await.Operation,
                ILocalReferenceOperation local => Variables.ValueOf(local),
                IObjectCreationOperation creation => creation.Arguments.Select(static a => a.Value).FirstOrDefault(a => Of(a) is not null),
                _ => null,
            };
        }
        return operation?.Type as INamedTypeSymbol;
    }

    private static bool IsSame(ISymbol? one, ISymbol? other) => SymbolEqualityComparer.Default.Equals(one, other);

    public static bool IsContext(ITypeSymbol? type)
    {
        for (; type is not null; type = type.BaseType)
        {
            if (type is { Name: "DbContext", ContainingAssembly.Name: "Microsoft.EntityFrameworkCore" })
                return true;
        }
        return false;
    }
}
