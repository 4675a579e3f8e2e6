using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HAPostgres.Client.Analyzers;

/// <summary>What stands around a piece of code.</summary>
internal static class Calls
{
    public const string DataSource = "HAPostgresDataSource";
    public const string EntityFrameworkClient = "HAPostgres.Client.EntityFrameworkCore";

    /// <returns>The call that a lambda expression is handed to; null where it goes somewhere else.</returns>
    public static IInvocationOperation? TakingWork(IAnonymousFunctionOperation work) =>
        work.Parent is IDelegateCreationOperation { Parent: IArgumentOperation { Parent: IInvocationOperation call } } ? call : null;

    /// <summary>The calls in whose arguments an operation stands, from the inside out.</summary>
    public static IEnumerable<IInvocationOperation> Around(IOperation operation)
    {
        for (IOperation? outer = operation.Parent; outer is not null; outer = outer.Parent)
        {
            if (outer is IInvocationOperation call)
                yield return call;
        }
    }
}
