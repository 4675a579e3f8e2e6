using System.Collections.Immutable;
using System.Text.RegularExpressions;
using HAPostgres.Names;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace HAPostgres.Client.Analyzers;

/// <summary>Compares SQL with the way that it goes.</summary>
internal sealed class SqlCheck(Routes routes, Services services, Reports reports)
{
    /// <summary>SQL that is an argument of a call or a constructor.</summary>
    /// <param name="connection">What the call is made on, or what it makes.</param>
    public void Call(
        OperationAnalysisContext context,
        IMethodSymbol method,
        ImmutableArray<IArgumentOperation> arguments,
        IOperation? connection
    )
    {
        if (!TakesSql(method.ContainingAssembly?.Name))
            return;
        foreach (IArgumentOperation argument in arguments)
        {
            if (argument.Parameter?.Name is "sql" or "commandText" or "cmdText" or "copyFromCommand")
                Check(argument.Value, connection ?? arguments[0].Value, context.ReportDiagnostic);
        }
    }

    /// <summary>SQL that is assigned to <c>CommandText</c>.</summary>
    public void Assignment(OperationAnalysisContext context, ISimpleAssignmentOperation assignment)
    {
        if (
            assignment.Target is IPropertyReferenceOperation { Property.Name: "CommandText" } target
            && TakesSql(target.Property.ContainingAssembly?.Name)
        )
            Check(assignment.Value, target.Instance, context.ReportDiagnostic);
    }

    private static bool TakesSql(string? assembly) =>
        assembly is "Npgsql" or "System.Data.Common" or "Microsoft.EntityFrameworkCore.Relational" or "Dapper";

    private void Check(IOperation sql, IOperation? connection, Action<Diagnostic> report)
    {
        if (ConstantText.Of(sql) is not { } text)
            return;
        (SessionNeed? Need, string? Write)[] statements =
        [
            .. Sql.Statements(text)
                .Select(static words => (SessionNeed.Of(words), Write.In(words)))
                .Where(static s => s is not (null, null)),
        ];
        if (statements.Length == 0)
            return;
        Route route = routes.Of(connection);
        if (route.Port != Port.Unknown)
            Report(route, report);
        else if (services.Of(connection) is { } service)
            services.WhenConnected(service, Report);

        void Report(Route route, Action<Diagnostic> report)
        {
            foreach ((SessionNeed? need, string? write) in statements)
            {
                if (write is not null && route.Port == Port.Replicas)
                    report(reports.Of(ApplicationRules.ReplicaWrite, sql, route.Said, write));
                else if (write is not null && IsWrongInRead(write, route.Read, sql))
                    report(
                        reports.Of(ApplicationRules.WriteInRead, sql, write, route.Read == Read.Only ? Reports.ReadOnly : Reports.Repeated)
                    );
                if (need is not null && IsLost(need, route) && !(need.Undo is { } undo && IsSaidAround(sql, undo)))
                    report(
                        reports.Of(
                            need.Rule,
                            sql,
                            route.Said,
                            need.Subject,
                            route.Pool!.Mode == PoolMode.Statement ? Reports.WithoutPool : need.Instead
                        )
                    );
            }
        }
    }

    /// <summary>Rows of a temporary table may change in both forms of <c>ReadAsync</c>.</summary>
    private static bool IsWrongInRead(string write, Read read, IOperation sql) =>
        write is "INSERT" or "UPDATE" or "DELETE" or "MERGE" ? read != Read.None && !IsSaidAround(sql, "TEMP(ORARY)?") : read == Read.Only;

    private static bool IsLost(SessionNeed need, Route route) =>
        route is { Port: Port.Pool, Pool: { Mode: not PoolMode.Session } pool }
        && !(
            need.Rule == ApplicationRules.Setting && pool.KeptSettings.Split(',').Contains(need.Subject, StringComparer.OrdinalIgnoreCase)
        );

    /// <summary>Whether a string of the same member has the pattern.</summary>
    private static bool IsSaidAround(IOperation sql, string pattern)
    {
        SyntaxNode scope = sql.Syntax.FirstAncestorOrSelf<MemberDeclarationSyntax>(static m =>
            m is not (GlobalStatementSyntax or BaseNamespaceDeclarationSyntax)
        ) ?? sql.Syntax.SyntaxTree.GetRoot();
        Regex words = Patterns.Create($@"\b({pattern})\b", RegexOptions.IgnoreCase);
        return scope
            .DescendantTokens()
            .Any(token =>
                (token.IsKind(SyntaxKind.InterpolatedStringTextToken) || token.Parent is LiteralExpressionSyntax { Token.Value: string })
                && words.IsMatch(token.ValueText)
            );
    }
}
