using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace HAPostgres.Client.Analyzers;

/// <summary>Finds writes and transactions of an Entity Framework context that belong in <c>RunAsync</c>.</summary>
internal sealed class ContextCheck(Contexts contexts, Services services, Reports reports)
{
    public void Call(OperationAnalysisContext context, IInvocationOperation call)
    {
        string name = call.TargetMethod.Name;
        if (
            ((IsUnit(call) && !UsesFactory(call)) || IsStrategy(call))
            && ContextOf(call) is { } reused
            && contexts.UsesClient(reused)
            && UnitAround(call, reused) is null
        )
            context.ReportDiagnostic(reports.Of(ApplicationRules.ReusedContext, call, name));
        if (call.TargetMethod.ContainingAssembly?.Name.StartsWith("Microsoft.EntityFrameworkCore", StringComparison.Ordinal) != true)
            return;
        if (name is "BeginTransaction" or "BeginTransactionAsync")
        {
            if (contexts.UsesClient(ContextOf(call)) && !IsInStrategy(call))
                context.ReportDiagnostic(reports.Of(ApplicationRules.ExplicitTransaction, call, name));
        }
        else if (WriteOf(call) is (var place, var write) && ContextOf(call) is { } type)
        {
            string? unit = UnitAround(call, type);
            if (unit == "ReadAsync")
                context.ReportDiagnostic(reports.Of(ApplicationRules.WriteInRead, place, write, Reports.ReadOnly));
            else if (unit is null && IsQuery(name) && contexts.UsesClient(type) && !HasTransaction(context))
                context.ReportDiagnostic(reports.Of(ApplicationRules.WritingQuery, place, write, name));
        }
    }

    public void Creation(OperationAnalysisContext context, IObjectCreationOperation creation)
    {
        if (
            IsScope(creation)
            && !IsInStrategy(creation)
            && !creation.Descendants().Any(static o => o is IFieldReferenceOperation { Field.Name: "Suppress" })
            && ExtentOf(creation).SelectMany(static o => o.DescendantsAndSelf()).Any(o => contexts.UsesClient(o.Type))
        )
            context.ReportDiagnostic(reports.Of(ApplicationRules.ExplicitTransaction, creation, "TransactionScope"));
    }

    private INamedTypeSymbol? ContextOf(IInvocationOperation call)
    {
        if (UsesFactory(call))
            return call.TargetMethod.TypeArguments[0] as INamedTypeSymbol;
        IOperation? receiver = call.Instance ?? call.Arguments.FirstOrDefault()?.Value;
        // An extension method converts its receiver to DbContext.
        INamedTypeSymbol? type = services.Of(receiver is IConversionOperation conversion ? conversion.Operand : receiver);
        return Services.IsContext(type) ? type : null;
    }

    private static bool IsUnit(IInvocationOperation call) =>
        call.TargetMethod is { Name: "RunAsync" or "ReadAsync", ContainingAssembly.Name: Calls.EntityFrameworkClient };

    private static bool UsesFactory(IInvocationOperation call) =>
        call.TargetMethod.ContainingType?.Name == "HAPostgresContextFactoryExtensions";

    private static bool IsStrategy(IInvocationOperation call) =>
        call.TargetMethod.ContainingType?.Name is "ExecutionStrategyExtensions" or "IExecutionStrategy";

    private static bool IsQuery(string method) =>
        method.StartsWith("SqlQuery", StringComparison.Ordinal) || method.StartsWith("FromSql", StringComparison.Ordinal);

    private static (IOperation Place, string Write)? WriteOf(IInvocationOperation call)
    {
        string name = call.TargetMethod.Name;
        if (name.Replace("Async", "") is "SaveChanges" or "ExecuteUpdate" or "ExecuteDelete")
            return (call, name);
        return
            call.Arguments.FirstOrDefault(static a => a.Parameter?.Name == "sql")?.Value is { } sql
            && ConstantText.Of(sql) is { } text
            && Sql.Statements(text).Select(Write.In).FirstOrDefault(static w => w is not null) is { } write
            ? (sql, write)
            : null;
    }

    /// <returns>"RunAsync" or "ReadAsync" if the call is inside a unit of a context of the same type.</returns>
    private string? UnitAround(IInvocationOperation call, INamedTypeSymbol type) =>
        Calls
            .Around(call)
            .FirstOrDefault(outer => IsUnit(outer) && SymbolEqualityComparer.Default.Equals(ContextOf(outer), type))
            ?.TargetMethod.Name;

    /// <summary>A query inside an explicit transaction is not repeated.</summary>
    private static bool HasTransaction(OperationAnalysisContext context)
    {
        IOperation member = context.Operation;
        while (member.Parent is { } outer)
            member = outer;
        return member
            .Descendants()
            .Any(static o => IsScope(o) || o is IInvocationOperation { TargetMethod.Name: "BeginTransaction" or "BeginTransactionAsync" });
    }

    /// <summary>An execution strategy retries its whole delegate.</summary>
    private static bool IsInStrategy(IOperation operation) => Calls.Around(operation).Any(IsStrategy);

    private static bool IsScope(IOperation operation) =>
        operation is IObjectCreationOperation { Type: { Name: "TransactionScope", ContainingNamespace.Name: "Transactions" } };

    /// <summary>The using statement of a scope, or else the statements that follow it in its block.</summary>
    private static IEnumerable<IOperation> ExtentOf(IOperation scope)
    {
        IOperation statement = scope;
        while (statement is not IUsingOperation && statement.Parent is { } outer and not IBlockOperation)
            statement = outer;
        return statement is not IUsingOperation && statement.Parent is IBlockOperation block
            ? block.Operations.SkipWhile(o => o != statement)
            : [statement];
    }
}
