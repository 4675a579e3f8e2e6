using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace HAPostgres.Client.Analyzers;

/// <summary>
/// Finds the contexts that a project configures with <c>UseHAPostgres</c>. Unlike <see cref="Services"/> it reads only syntax: a suggestion
/// that waited for the end of the compilation would appear neither in an editor nor in the build output.
/// </summary>
internal sealed class Contexts(Compilation compilation)
{
    /// <summary>For each call, the context types that its statement or its class names.</summary>
    private readonly Lazy<string[][]> _configured = new(() =>
        [
            .. compilation
                .SyntaxTrees.SelectMany(static tree => tree.GetRoot().DescendantNodes())
                .OfType<MemberAccessExpressionSyntax>()
                .Where(static access => access.Name.Identifier.ValueText == "UseHAPostgres")
                .Select(use => NamesAround(use).Where(name => IsContext(compilation, name)).ToArray()),
        ]
    );

    /// <summary>If a call names no context of this project, it can configure any context.</summary>
    public bool UsesClient(ITypeSymbol? type) =>
        Services.IsContext(type) && _configured.Value.Any(names => names.Length == 0 || names.Contains(type!.Name));

    private static IEnumerable<string> NamesAround(SyntaxNode use) =>
        use.Ancestors()
            .OfType<InvocationExpressionSyntax>()
            .SelectMany(static call => call.Expression.DescendantNodes().OfType<TypeArgumentListSyntax>())
            .SelectMany(static list => list.Arguments.Select(static type => type.GetLastToken().ValueText))
            .Concat(use.Ancestors().OfType<ClassDeclarationSyntax>().Select(static type => type.Identifier.ValueText));

    private static bool IsContext(Compilation compilation, string name) =>
        compilation.GetSymbolsWithName(name, SymbolFilter.Type).OfType<ITypeSymbol>().Any(Services.IsContext);
}
