using Microsoft.CodeAnalysis;

namespace HAPostgres.Client.Analyzers;

/// <summary>
/// What the analyzer finds. The first digit names the family as in the compiler's rules; the second is 5 for application code.
/// </summary>
public static class ApplicationRules
{
    private const string Category = "HAPostgres";

    public static readonly DiagnosticDescriptor Listen = new(
        "HAPG4501",
        "LISTEN through a pool that keeps no session",
        "The pool gives the next transaction another session, so that no notification arrives; LISTEN on the leader's own port, with "
            + "Leader or Endpoints.Primary",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor Setting = new(
        "HAPG4502",
        "A setting outlives its transaction in the pool",
        "The setting {0} stays in the pool's session, which other clients use next; {1}",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor AdvisoryLock = new(
        "HAPG4503",
        "A session's advisory lock through a pool that keeps no session",
        "The lock of {0} stays in the pool's session, and its unlock may go to another one; {1}",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor TemporaryTable = new(
        "HAPG4504",
        "A temporary table outlives its transaction in the pool",
        "The temporary table {0} stays in the pool's session, which other clients use next; {1}",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor Prepare = new(
        "HAPG4505",
        "PREPARE in SQL through a pool that keeps no session",
        "The statement {0} is prepared in the pool's session, and EXECUTE may go to another one; {1}",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor Cursor = new(
        "HAPG4506",
        "A cursor outlives its transaction in the pool",
        "The cursor {0} stays in the pool's session, and FETCH may go to another one; {1}",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor ReplicaWrite = new(
        "HAPG5501",
        "A write through the replicas' port",
        "A replica refuses {0}; write through the pool, with RunAsync, or on the leader",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor EntityFrameworkRetry = new(
        "HAPG9501",
        "EnableRetryOnFailure writes rows twice",
        "When the answer to COMMIT is lost, EnableRetryOnFailure writes again what may have committed; {0}",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor CommitRetry = new(
        "HAPG9502",
        "A retry around COMMIT writes rows twice",
        "When the answer to COMMIT is lost, this retry of {0} writes again what may have committed; {1}",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor RepeatedWrite = new(
        "HAPG9503",
        "ReadAsync repeats a write",
        "ReadAsync runs {0} again after a failover, though it may have committed; write in RunAsync",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    /// <summary>What needs a session of its own.</summary>
    public static IReadOnlyList<DiagnosticDescriptor> OfSessions { get; } =
    [Listen, Setting, AdvisoryLock, TemporaryTable, Prepare, Cursor];

    public static IReadOnlyList<DiagnosticDescriptor> All { get; } =
    [.. OfSessions, ReplicaWrite, EntityFrameworkRetry, CommitRetry, RepeatedWrite];
}
