using HAPostgres.Client.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace HAPostgres.Client.CodeFixes;

/// <summary>An edit that does away with a finding.</summary>
/// <param name="Fixed">The whole file after it.</param>
internal sealed record Fix(string Title, SyntaxNode Fixed)
{
    /// <summary>Those with an edit for some of their findings.</summary>
    public static DiagnosticDescriptor[] Rules { get; } =
    [.. ApplicationRules.OfSessions, ApplicationRules.ReplicaWrite, ApplicationRules.EntityFrameworkRetry, ApplicationRules.WriteInRead];

    /// <returns>Null where it takes more than one edit, or a decision.</returns>
    public static Fix? Of(Diagnostic found, SyntaxNode root)
    {
        SyntaxNode place = root.FindNode(found.Location.SourceSpan, getInnermostNodeForTie: true);
        if (found.Id == ApplicationRules.EntityFrameworkRetry.Id)
            return WithoutStrategy(place, root);
        if (found.Id == ApplicationRules.WriteInRead.Id)
            return InRunAsync(place, root);
        return found.AdditionalLocations is [var said] && said.SourceTree?.FilePath == found.Location.SourceTree?.FilePath
            ? ThroughPort(root.FindNode(said.SourceSpan, getInnermostNodeForTie: true), found.Id == ApplicationRules.ReplicaWrite.Id, root)
            : null;
    }

    /// <param name="said">What names the port: <c>shop.Pool</c>, or <c>Orders.Endpoints.Pool.ConnectionString</c>.</param>
    private static Fix? ThroughPort(SyntaxNode said, bool writes, SyntaxNode root)
    {
        if (said is not MemberAccessExpressionSyntax access)
            return null;
        bool isEndpoint = access.Expression is MemberAccessExpressionSyntax { Name.Identifier.Text: "Pool" or "Replicas" };
        SimpleNameSyntax port = isEndpoint ? ((MemberAccessExpressionSyntax)access.Expression).Name : access.Name;
        string instead =
            writes ? "Pool"
            : isEndpoint ? "Primary"
            : "Leader";
        return new(writes ? "Write through the pool" : "Connect to the leader without the pool", Renamed(port, instead, root));
    }

    private static Fix? InRunAsync(SyntaxNode place, SyntaxNode root) =>
        place
            .Ancestors()
            .OfType<InvocationExpressionSyntax>()
            .Select(static call => (call.Expression as MemberAccessExpressionSyntax)?.Name)
            .FirstOrDefault(static name => name?.Identifier.Text == "ReadAsync")
            is { } read
            ? new("Write with RunAsync", Renamed(read, "RunAsync", root))
            : null;

    /// <summary>Only where the context is connected by UseHAPostgres already: that takes the application's services.</summary>
    private static Fix? WithoutStrategy(SyntaxNode place, SyntaxNode root)
    {
        if (
            place is not InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax { Expression: var options } } call
            || !call.Ancestors()
                .OfType<InvocationExpressionSyntax>()
                .Any(static c => c.Expression.ToString().EndsWith("UseHAPostgres", StringComparison.Ordinal))
        )
            return null;
        SyntaxNode? changed = call.Parent switch
        {
            MemberAccessExpressionSyntax => root.ReplaceNode(call, options.WithTriviaFrom(call)),
            ExpressionStatementSyntax statement => root.RemoveNode(statement, SyntaxRemoveOptions.KeepNoTrivia),
            LambdaExpressionSyntax { Parent: ArgumentSyntax argument } when options is IdentifierNameSyntax => root.RemoveNode(
                argument,
                SyntaxRemoveOptions.KeepNoTrivia
            ),
            _ => null,
        };
        return changed is null ? null : new("Remove EnableRetryOnFailure", changed);
    }

    private static SyntaxNode Renamed(SimpleNameSyntax name, string text, SyntaxNode root) =>
        root.ReplaceToken(name.Identifier, SyntaxFactory.Identifier(text).WithTriviaFrom(name.Identifier));
}
