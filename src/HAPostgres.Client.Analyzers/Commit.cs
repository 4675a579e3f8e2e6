using System.Text.RegularExpressions;
using HAPostgres.Names;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HAPostgres.Client.Analyzers;

/// <summary>A call that commits.</summary>
/// <param name="Unanswered">The exceptions that it ends with when the answer is lost, and their base classes.</param>
/// <param name="Instead">What to do about a retry.</param>
internal sealed record Commit(string[] Unanswered, string Instead)
{
    private static readonly Commit s_transaction = new(
        ["NpgsqlException", "DbException", "ExternalException", "SystemException", "Exception", "Object"],
        "use HAPostgresDataSource.RunAsync, which checks the outcome before it retries"
    );

    private static readonly Commit s_client = new(
        ["CommitOutcomeUnknownException", "Exception", "Object"],
        "exclude CommitOutcomeUnknownException from the retry and call ResolveAsync"
    );

    private static readonly Commit s_context = new(
        ["Exception", "Object"],
        "connect with UseHAPostgres, which checks the outcome, and exclude CommitOutcomeUnknownException from the retry"
    );

    public static Commit? Of(IMethodSymbol method) =>
        (method.ContainingType.Name, method.Name) switch
        {
            ("NpgsqlTransaction", "Commit" or "CommitAsync") => s_transaction,
            (Calls.DataSource, "RunAsync") => s_client,
            (_, "RunAsync") when method.ContainingAssembly.Name == Calls.EntityFrameworkClient => s_client,
            (_, "SaveChanges" or "SaveChangesAsync") when Services.IsContext(method.ContainingType) => s_context,
            _ => null,
        };

    /// <summary>Whether code around the call inserts rows again when the answer is lost.</summary>
    public bool IsRetried(IOperation call)
    {
        for (IOperation inner = call; inner.Parent is { } outer; inner = outer)
        {
            switch (outer)
            {
                case ITryOperation attempt when attempt.Body == inner && attempt.Catches.FirstOrDefault(Catches) is { } handler:
                    if (handler.Handler.Operations.LastOrDefault() is IThrowOperation { Exception: null })
                        continue;
                    return !Leaves(handler.Handler)
                        && LoopAround(attempt) is { } loop
                        && IsLeftBy(loop, attempt.Body)
                        && InsertsAgain(attempt);
                case IAnonymousFunctionOperation work:
                    return Calls.TakingWork(work) is { } taker && IsRetryOfPolly(taker) && InsertsAgain(work);
            }
        }
        return false;
    }

    /// <summary>An error of PostgreSQL's own is an answer.</summary>
    private bool Catches(ICatchClauseOperation clause) =>
        Unanswered.Contains(clause.ExceptionType.Name) && !s_serverError.IsMatch(clause.Filter?.Syntax.ToString() ?? "");

    private static ILoopOperation? LoopAround(IOperation attempt)
    {
        IOperation? outer = attempt.Parent;
        while (outer is not (null or ILoopOperation or IAnonymousFunctionOperation or ILocalFunctionOperation))
            outer = outer.Parent;
        return outer as ILoopOperation;
    }

    /// <summary>Whether success ends the loop: one that goes on to other work is no retry.</summary>
    private static bool IsLeftBy(ILoopOperation loop, IBlockOperation body) =>
        Leaves(body)
        || (
            loop is IWhileLoopOperation { Condition: { } condition }
            && body.Operations.LastOrDefault()
                is IExpressionStatementOperation { Operation: ISimpleAssignmentOperation { Target: ILocalReferenceOperation done } }
            && condition
                .DescendantsAndSelf()
                .Any(o => o is ILocalReferenceOperation asked && SymbolEqualityComparer.Default.Equals(asked.Local, done.Local))
        );

    private static bool Leaves(IBlockOperation block) =>
        block.Operations.LastOrDefault() is IReturnOperation or IThrowOperation or IBranchOperation { BranchKind: BranchKind.Break };

    /// <summary>Whether rows are inserted that nothing tells from those of before.</summary>
    private static bool InsertsAgain(IOperation retried) =>
        !s_duplicateCheck.IsMatch(retried.Syntax.ToString())
        // A condition may ask whether they are there.
        && !retried
            .Descendants()
            .Any(static o => o is IConditionalOperation && o.Parent is IBlockOperation { Parent: not ICatchClauseOperation })
        && retried
            .Descendants()
            .Any(static o =>
                o switch
                {
                    IInvocationOperation { TargetMethod: { Name: "Add" or "AddAsync" or "AddRange" or "AddRangeAsync" } add } =>
                        add.ContainingAssembly.Name == "Microsoft.EntityFrameworkCore",
                    { ConstantValue: { HasValue: true, Value: string text } } => Sql.Statements(text)
                        .Any(static words => words[0] == "INSERT"),
                    _ => false,
                }
            );

    /// <summary>Whether a call of Polly tries its work again after such an exception, by what the code says of its policy.</summary>
    private bool IsRetryOfPolly(IInvocationOperation call)
    {
        if (!call.TargetMethod.ContainingAssembly.Name.StartsWith("Polly", StringComparison.Ordinal) || call.Instance is not { } policy)
            return false;
        string made = policy switch
        {
            ILocalReferenceOperation local => Variables.ValueOf(local)?.Syntax,
            IMemberReferenceOperation { Member.DeclaringSyntaxReferences: [var declaration] } => declaration.GetSyntax(),
            _ => policy.Syntax,
        }
            is { } syntax
            ? syntax.ToString()
            : "";
        MatchCollection handled = s_handled.Matches(made);
        return s_retry.IsMatch(made)
            && (
                handled.Count > 0
                    ? handled.Cast<Match>().Any(h => Unanswered.Contains(h.Groups[1].Value.Split('.').Last()))
                    : made.Contains("AddRetry(") && !made.Contains("ShouldHandle")
            );
    }

    private static readonly Regex s_serverError = Patterns.Create("SqlState|PostgresException|CommitOutcomeUnknownException"),
        s_duplicateCheck = Patterns.Create(@"ON\s+CONFLICT|EXISTS|UniqueViolation|23505|pg_xact_status", RegexOptions.IgnoreCase),
        s_handled = Patterns.Create(@"Handle<([\w.]+)>\(\s*\)"),
        s_retry = Patterns.Create(@"\b(Add|WaitAnd)?Retry(Forever)?(Async)?\(");
}
