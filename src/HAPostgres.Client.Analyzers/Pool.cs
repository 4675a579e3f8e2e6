using Microsoft.CodeAnalysis;

namespace HAPostgres.Client.Analyzers;

/// <summary>A cluster's connection pool, as its generated class describes it.</summary>
/// <param name="KeptSettings">What it keeps for each client, though a session is not the client's for long.</param>
/// <param name="SessionRoles">Those whose sessions last in any mode, with commas between them.</param>
internal sealed record Pool(PoolMode Mode, string KeptSettings, string SessionRoles)
{
    /// <summary>As it is for whoever logs in; null where that makes a difference and is not known.</summary>
    public Pool? For(Optional<object?> username) =>
        SessionRoles.Length == 0 ? this
        : username.Value is not string name ? null
        : SessionRoles.Split(',').Contains(name) ? this with { Mode = PoolMode.Session }
        : this;

    /// <param name="endpoints">The class <c>Endpoints</c> of a cluster's class.</param>
    /// <returns>Null for any other class.</returns>
    public static Pool? Of(INamedTypeSymbol? endpoints) =>
        endpoints?.GetTypeMembers("Pool") is [var pool]
        && Constant(pool, "Mode") is { Type.Name: nameof(PoolMode), ConstantValue: int mode }
        && Constant(pool, "KeptSettings") is { ConstantValue: string settings }
            ? new((PoolMode)mode, settings, Constant(pool, "SessionRoles")?.ConstantValue as string ?? "")
            : null;

    private static IFieldSymbol? Constant(INamedTypeSymbol type, string name) =>
        type.GetMembers(name).OfType<IFieldSymbol>().FirstOrDefault();

    /// <summary>The pool of every cluster that a project knows; null where they differ, or there is none.</summary>
    public static Pool? OfAll(Compilation compilation, CancellationToken cancel)
    {
        IEnumerable<INamedTypeSymbol> own = compilation
            .GetSymbolsWithName("Endpoints", SymbolFilter.Type, cancel)
            .OfType<INamedTypeSymbol>();
        IEnumerable<INamedTypeSymbol> referenced = compilation
            .SourceModule.ReferencedAssemblySymbols.Where(static a =>
                !a.Name.StartsWith("HAPostgres", StringComparison.Ordinal)
                && a.Modules.Any(static m => m.ReferencedAssemblies.Any(static r => r.Name == "HAPostgres.Topology"))
            )
            .SelectMany(static a => TypesOf(a.GlobalNamespace))
            .SelectMany(static t => t.GetTypeMembers("Endpoints"));
        return own.Concat(referenced).Select(Of).Where(static p => p is not null).Distinct().ToArray() is [var pool] ? pool : null;
    }

    private static IEnumerable<INamedTypeSymbol> TypesOf(INamespaceSymbol space) =>
        space.GetTypeMembers().Concat(space.GetNamespaceMembers().SelectMany(TypesOf));
}

/// <summary>As HAPostgres.Topology has it.</summary>
internal enum PoolMode
{
    Session,
    Transaction,
    Statement,
}
