using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;

namespace HAPostgres.Client.Analyzers;

/// <summary>Makes diagnostics that link to the page of their rule.</summary>
/// <param name="pages">The folder of the rules' pages; empty where the build does not say.</param>
internal sealed class Reports(string pages)
{
    public const string WithoutPool = "connect without PgBouncer, using Leader or Endpoints.Primary";
    public const string Repeated = "runs again after a failover, although it may have committed";
    public const string ReadOnly = "fails, because the transaction is read-only";

    private readonly ConcurrentDictionary<string, DiagnosticDescriptor> _linked = new();

    public Diagnostic Of(DiagnosticDescriptor rule, IOperation place, params object[] arguments) => Of(rule, place, null, arguments);

    /// <param name="port">What a fix can change: where the code names the port.</param>
    public Diagnostic Of(DiagnosticDescriptor rule, IOperation place, SyntaxNode? port, params object[] arguments) =>
        Diagnostic.Create(
            pages.Length == 0 ? rule : _linked.GetOrAdd(rule.Id, _ => Linked(rule)),
            place.Syntax.GetLocation(),
            port is null ? null : [port.GetLocation()],
            arguments
        );

    private DiagnosticDescriptor Linked(DiagnosticDescriptor rule) =>
        new(
            rule.Id,
            rule.Title,
            rule.MessageFormat,
            rule.Category,
            rule.DefaultSeverity,
            rule.IsEnabledByDefault,
            helpLinkUri: new Uri($"{pages}{rule.Id}.md").AbsoluteUri
        );
}
