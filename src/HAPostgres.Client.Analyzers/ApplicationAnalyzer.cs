using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace HAPostgres.Client.Analyzers;

/// <summary>
/// Finds what cannot work on a cluster in the code of an application. Where a connection leads nobody knows, it is silent.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class ApplicationAnalyzer : DiagnosticAnalyzer
{
    private const string RulePagesKey = "build_property.HAPostgresRulePages";

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ApplicationRules.All.ToImmutableArray();

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(static start =>
        {
            if (start.Compilation.GetTypeByMetadataName("Npgsql.NpgsqlDataSource") is not { } dataSource)
                return;
            start.Options.AnalyzerConfigOptionsProvider.GlobalOptions.TryGetValue(RulePagesKey, out string? pages);
            Reports reports = new(pages ?? "");
            Routes routes = new(start.Compilation);
            Services services = new(routes, dataSource);
            SqlCheck sql = new(routes, services, reports);
            RetryCheck retries = new(services, reports);
            ContextCheck contexts = new(new(start.Compilation), services, reports);

            start.RegisterOperationAction(
                operation =>
                {
                    var call = (IInvocationOperation)operation.Operation;
                    sql.Call(operation, call.TargetMethod, call.Arguments, call.Instance);
                    retries.Call(operation, call);
                    contexts.Call(operation, call);
                    services.Call(call, operation.ContainingSymbol);
                },
                OperationKind.Invocation
            );
            start.RegisterOperationAction(
                operation =>
                {
                    var creation = (IObjectCreationOperation)operation.Operation;
                    if (creation.Constructor is { } constructor)
                        sql.Call(operation, constructor, creation.Arguments, creation);
                    contexts.Creation(operation, creation);
                },
                OperationKind.ObjectCreation
            );
            start.RegisterOperationAction(
                operation => sql.Assignment(operation, (ISimpleAssignmentOperation)operation.Operation),
                OperationKind.SimpleAssignment
            );
            start.RegisterCompilationEndAction(services.End);
        });
    }
}
