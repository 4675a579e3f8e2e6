using System.Collections.Concurrent;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Creates the table <c>hapostgres.outcome</c> if it is missing, and deletes its expired rows.</summary>
internal sealed class OutcomeTable(Log log)
{
    private const int MostSessions = 4096;

    private static readonly TimeSpan s_cleanupInterval = TimeSpan.FromMinutes(10);

    /// <summary>The sessions that have seen the table. A database cannot be dropped or restored without ending them.</summary>
    private readonly ConcurrentDictionary<(string Target, string? Host, int Port, int Process), bool> _checked = new();

    /// <summary>The time of the next cleanup, for each database.</summary>
    private readonly ConcurrentDictionary<string, long> _cleanups = new();

    /// <summary>A deployment runs this script in the databases of its manifest. In other databases, the owner's client runs it.</summary>
    private static string Script
    {
        get
        {
            using StreamReader text = new(typeof(OutcomeTable).Assembly.GetManifestResourceStream("outcomes.sql")!);
            return text.ReadToEnd();
        }
    }

    /// <param name="connection">The caller's connection, before its transaction begins. The pool may have no other connection.</param>
    /// <param name="async">Whether to use asynchronous I/O.</param>
    /// <param name="cancel">Cancels the check.</param>
    public async Task EnsureAsync(NpgsqlConnection connection, bool async, CancellationToken cancel)
    {
        // A multiplexed connection has no host and no process outside a transaction.
        int process = connection.Host is null ? 0 : connection.ProcessID;
        (string, string?, int, int) session = (connection.ConnectionString, connection.Host, connection.Port, process);
        if (_checked.ContainsKey(session))
            return;
        const string Exists = "SELECT pg_catalog.to_regclass('hapostgres.outcome') IS NOT NULL";
        if (await connection.ScalarAsync(Exists, async, cancel).ConfigureAwait(false) is false)
            await CreateAsync(connection, async).ConfigureAwait(false);
        if (_checked.Count >= MostSessions)
            _checked.Clear();
        _checked[session] = true;
    }

    /// <summary>Makes every session check again, after the table was found to be missing.</summary>
    public void Invalidate() => _checked.Clear();

    private static async Task CreateAsync(NpgsqlConnection connection, bool async)
    {
        try
        {
            // The statements of one command are one transaction.
            await connection.ScalarAsync(Script, async, CancellationToken.None).ConfigureAwait(false);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            // Another session has created the table. A session that waited for the lock still has the missing schema in its cache.
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new InvalidOperationException(
                $"The table hapostgres.outcome does not exist in database '{connection.Database}', and role '{connection.UserName}' is not "
                    + $"allowed to create it. Run this script once as the owner of the database:\n{Script}",
                e
            );
        }
    }

    /// <summary>
    /// Whether the caller should start a cleanup of the connection's database. The first one is delayed by a random time, so that
    /// processes that start together do not all run it.
    /// </summary>
    public bool TakesCleanup(NpgsqlConnection connection)
    {
        long now = Environment.TickCount64;
        long interval = (long)s_cleanupInterval.TotalMilliseconds;
        long due = _cleanups.GetOrAdd(connection.Database, now + Random.Shared.NextInt64(interval));
        return now >= due && _cleanups.TryUpdate(connection.Database, now + interval, due);
    }

    public async Task CleanUpAsync(Func<Task<NpgsqlConnection>> open)
    {
        try
        {
            await using NpgsqlConnection connection = await open().ConfigureAwait(false);
            await using NpgsqlCommand command = new("SELECT hapostgres.forget_outcomes()", connection)
            {
                // If Npgsql's default of 30 s were too short, the table would never shrink.
                CommandTimeout = (int)s_cleanupInterval.TotalSeconds,
            };
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is NpgsqlException or ObjectDisposedException)
        {
            log.Kept(e);
        }
    }
}
