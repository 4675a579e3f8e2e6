using System.Diagnostics;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>The retries of a migration that conflicts with another session. Their time limit is independent of a failover's.</summary>
internal sealed class MigrationRetries(Log log)
{
    /// <summary>The key in <see cref="Exception.Data"/> of the delay before the next attempt.</summary>
    private const string Delay = "HAPostgres.MigrationDelay";

    /// <summary>Lets the queries finish that have queued behind the migration.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(5);

    private readonly Stopwatch _blocked = new();

    public static bool Covers(Exception error) => error.Data.Contains(Delay);

    public static void MarkBlocked(Exception error) => error.Data[Delay] = s_pause;

    public static NpgsqlException Overtaken()
    {
        NpgsqlException error = Failures.NotCommitted(new InvalidOperationException("Another instance has applied a migration."));
        error.Data[Delay] = TimeSpan.Zero;
        return error;
    }

    /// <returns>Null if the time limit has passed.</returns>
    public TimeSpan? Next(Exception error)
    {
        var delay = (TimeSpan)error.Data[Delay]!;
        if (delay == TimeSpan.Zero)
            return delay;
        _blocked.Start();
        if (_blocked.Elapsed >= s_limit)
            return null;
        log.BlockedMigration(delay);
        return delay;
    }
}
