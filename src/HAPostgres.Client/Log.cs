using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Writes the client's log messages and trace events.</summary>
internal sealed partial class Log(ILogger logger, string cluster)
{
    public const string CannotReloadTypes =
        "Npgsql's types cannot be reloaded for several hosts if the application calls UsePhysicalConnectionInitializer. "
        + "Restart the application after creating a type, or remove the initializer.";

    public void Retry(Exception error, bool isFirst)
    {
        string reason = Reason(error);
        if (isFirst)
            FirstFailure(logger, cluster, reason);
        Trace(Failures.IsOfRunningLeader(error) ? "hapostgres.retry" : "hapostgres.failover", new() { ["exception.message"] = reason });
    }

    public void Resolved(Guid token, bool committed)
    {
        Resolved(logger, cluster, token, committed ? "committed" : "not committed");
        Trace("hapostgres.resolved", new() { ["hapostgres.token"] = token.ToString(), ["hapostgres.committed"] = committed });
    }

    /// <summary>Logs the cluster command that fixes an error, if there is one.</summary>
    public void Advise(Exception error)
    {
        if (error is PostgresException { SqlState: PostgresErrorCodes.FeatureNotSupported, Routine: "RevalidateCachedQuery" })
            StaleStatement(logger, cluster);
    }

    public void NotRepeated(Exception error) => NotRepeated(logger, cluster, Reason(error));

    public void BlockedMigration(TimeSpan delay, string blocker) => BlockedMigration(logger, cluster, delay.TotalSeconds, blocker);

    /// <summary>The statement is cut at its first string constant, which could be a password.</summary>
    public void SlowMigration(TimeSpan total, TimeSpan slowest, string statement) =>
        SlowMigration(
            logger,
            cluster,
            total.TotalSeconds,
            slowest.TotalSeconds,
            string.Concat(statement.TakeWhile(static c => c is not ('\'' or '$')).Take(200)).ReplaceLineEndings(" ").Trim()
        );

    public void TypesNotReloaded() => TypesNotReloaded(logger, cluster);

    public void Kept(Exception error) => Kept(logger, cluster, Reason(error));

    public void Deaf(Exception error) => Deaf(logger, cluster, error.Message);

    private void Trace(string name, ActivityTagsCollection tags)
    {
        tags["hapostgres.cluster"] = cluster;
        Activity.Current?.AddEvent(new(name, tags: tags));
    }

    /// <summary>Npgsql's own text is often no more than "Exception while reading from stream".</summary>
    private static string Reason(Exception error)
    {
        Exception cause = error.GetBaseException();
        return cause == error ? error.Message : $"{error.Message}: {cause.Message}";
    }

    [LoggerMessage(1, LogLevel.Warning, "Cluster {Cluster}: {Reason}. Trying again.")]
    private static partial void FirstFailure(ILogger logger, string cluster, string reason);

    [LoggerMessage(2, LogLevel.Information, "Cluster {Cluster}: the response to COMMIT was lost. Transaction {Token} is {Outcome}.")]
    private static partial void Resolved(ILogger logger, string cluster, Guid token, string outcome);

    [LoggerMessage(3, LogLevel.Warning, "Cluster {Cluster}: old rows of hapostgres.outcome could not be deleted: {Reason}.")]
    private static partial void Kept(ILogger logger, string cluster, string reason);

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "Cluster {Cluster}: with this version of Npgsql, a command on an unreachable host waits for its timeout: {Reason}"
    )]
    private static partial void Deaf(ILogger logger, string cluster, string reason);

    [LoggerMessage(
        5,
        LogLevel.Error,
        "Cluster {Cluster}: a statement was prepared before its table changed. Run 'restart --poolers' of the deployment after a migration."
    )]
    private static partial void StaleStatement(ILogger logger, string cluster);

    [LoggerMessage(
        6,
        LogLevel.Warning,
        "Cluster {Cluster}: {Reason}. The unit of work is not retried, because another unit or connection inside it may have committed."
    )]
    private static partial void NotRepeated(ILogger logger, string cluster, string reason);

    [LoggerMessage(7, LogLevel.Warning, "Cluster {Cluster}: " + CannotReloadTypes)]
    private static partial void TypesNotReloaded(ILogger logger, string cluster);

    [LoggerMessage(
        8,
        LogLevel.Warning,
        "Cluster {Cluster}: a migration did not get a lock, and is retried in {Seconds} s. It was blocked by {Blocker}."
    )]
    private static partial void BlockedMigration(ILogger logger, string cluster, double seconds, string blocker);

    [LoggerMessage(
        9,
        LogLevel.Warning,
        "Cluster {Cluster}: a migration transaction took {Seconds:0.0} s. Its slowest statement took {Slowest:0.0} s: {Statement}"
    )]
    private static partial void SlowMigration(ILogger logger, string cluster, double seconds, double slowest, string statement);
}
