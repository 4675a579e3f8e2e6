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
        "LISTEN requires a dedicated session",
        "LISTEN fails in transaction or statement pooling mode. Connect without PgBouncer, using Leader or Endpoints.Primary.",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor Setting = new(
        "HAPG4502",
        "Session setting on a pooled connection",
        "The setting {0} would remain on the pooled server connection, so its transaction fails. Instead, {1}.",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor AdvisoryLock = new(
        "HAPG4503",
        "Session-level advisory lock on a pooled connection",
        "The lock of {0} would remain on the pooled server connection, so the call fails. Instead, {1}.",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor TemporaryTable = new(
        "HAPG4504",
        "Temporary table on a pooled connection",
        "The temporary table {0} would remain on the pooled server connection, so its transaction fails. Instead, {1}.",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor Prepare = new(
        "HAPG4505",
        "SQL PREPARE on a pooled connection",
        "The prepared statement {0} would remain on the pooled server connection, so its transaction fails. Instead, {1}.",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor Cursor = new(
        "HAPG4506",
        "WITH HOLD cursor on a pooled connection",
        "The cursor {0} would remain on the pooled server connection, so its transaction fails. Instead, {1}.",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor ReplicaWrite = new(
        "HAPG5501",
        "Write on a replica connection",
        "{0} fails on a read-only replica. Use RunAsync, Pool or Leader for writes.",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor EntityFrameworkRetry = new(
        "HAPG9501",
        "EnableRetryOnFailure is not suited to a failover",
        "EnableRetryOnFailure {0}",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor CommitRetry = new(
        "HAPG9502",
        "Retrying a commit can write rows twice",
        "If the response to COMMIT is lost, retrying {0} can repeat a committed transaction. Instead, {1}.",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor WriteInRead = new(
        "HAPG9503",
        "Write inside ReadAsync",
        "{0} inside ReadAsync {1}; use RunAsync",
        Category,
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor WritingQuery = new(
        "HAPG9504",
        "Data-modifying query outside RunAsync",
        "The {0} in {1} is sent as a query, which is not protected against a failover; run it inside "
            + "IDbContextFactory<TContext>.RunAsync, which commits exactly once",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor ExplicitTransaction = new(
        "HAPG9505",
        "An explicit transaction is not retried after a failover",
        "A transaction that is started with {0} is not retried after a failover; use IDbContextFactory<TContext>.RunAsync, which "
            + "retries and commits exactly once",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor ReusedContext = new(
        "HAPG9506",
        "A retry reuses the context",
        "{0} cannot retry if the context tracks entities with unmapped state, such as domain events; use "
            + "IDbContextFactory<TContext>.RunAsync, which gives each attempt a new context",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    /// <summary>What needs a session of its own.</summary>
    public static IReadOnlyList<DiagnosticDescriptor> OfSessions { get; } =
    [Listen, Setting, AdvisoryLock, TemporaryTable, Prepare, Cursor];

    public static IReadOnlyList<DiagnosticDescriptor> All { get; } =
    [.. OfSessions, ReplicaWrite, EntityFrameworkRetry, CommitRetry, WriteInRead, WritingQuery, ExplicitTransaction, ReusedContext];
}
