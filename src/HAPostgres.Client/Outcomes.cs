using System.Buffers.Binary;
using System.Data;
using System.Runtime.ExceptionServices;
using Npgsql;
using NpgsqlTypes;

namespace HAPostgres.Client;

/// <summary>
/// The table by which a lost answer to COMMIT is found out. Each transaction writes a row with a token of its own; who asks later writes a
/// row of the same token that says "not committed". Only one of the two can be there, so the answer is final: a COMMIT that arrives late
/// fails.
/// </summary>
internal sealed class Outcomes(HostsDataSource pool, TimeSpan maxWait, Log log)
{
    private const string Write = "INSERT INTO hapostgres.outcome (token, committed) VALUES ($1, true)";

    private const string Ask = """
        INSERT INTO hapostgres.outcome (token, committed) VALUES ($1, false)
        ON CONFLICT (token) DO UPDATE SET at = now() RETURNING committed
        """;

    /// <summary>
    /// What the cluster makes in the databases of its manifest. In others, and in those of an earlier release, it is the first role that
    /// commits with a token and may do it: the database's owner may.
    /// </summary>
    private static string Make
    {
        get
        {
            using StreamReader text = new(typeof(Outcomes).Assembly.GetManifestResourceStream("outcomes.sql")!);
            return text.ReadToEnd();
        }
    }

    private static readonly TimeSpan s_pause = TimeSpan.FromMinutes(10);

    /// <summary>When old rows are deleted next: some time after the first commit, not at once by every process that starts.</summary>
    private long _forgetAt = Environment.TickCount64 + (long)(s_pause * Random.Shared.NextDouble()).TotalMilliseconds;

    private int Seconds => (int)Math.Ceiling(maxWait.TotalSeconds);

    private bool _isThere;

    /// <summary>Makes the table where it is missing, once.</summary>
    /// <param name="connection">The caller's, before its transaction begins: the pool may have no other one left.</param>
    /// <param name="cancel">Ends the look for it.</param>
    public async Task PrepareAsync(NpgsqlConnection connection, CancellationToken cancel)
    {
        if (_isThere)
            return;
        await using NpgsqlCommand command = new("SELECT to_regclass('hapostgres.outcome') IS NOT NULL", connection);
        if (!(bool)(await command.ExecuteScalarAsync(cancel).ConfigureAwait(false))!)
            await MakeAsync(connection).ConfigureAwait(false);
        _isThere = true;
    }

    /// <summary>Commits the transaction of a connection, and finds out whether it took place where that was not said.</summary>
    /// <exception cref="NpgsqlException">It is known not to have taken place, through no fault of its own.</exception>
    /// <exception cref="PostgresException">PostgreSQL refuses it.</exception>
    /// <exception cref="CommitOutcomeUnknownException">Nobody could tell in time.</exception>
    public async Task CommitAsync(NpgsqlConnection connection)
    {
        // It broke within the work, which did not say so.
        if (connection.State != ConnectionState.Open)
            throw NotCommitted(null);
        Guid token = NewToken();
        Exception? error = null;
        try
        {
            using Warnings warnings = new(connection);
            // Both in one message. No token of the caller's: a COMMIT that is cancelled while it waits for a replica is answered as if it
            // were safe.
            await using (NpgsqlBatch batch = new(connection) { Timeout = Seconds, BatchCommands = { With(token), new("COMMIT") } })
                await batch.ExecuteNonQueryAsync(CancellationToken.None).ConfigureAwait(false);
            if (!warnings.Any)
            {
                ForgetInTime();
                return;
            }
        }
        catch (PostgresException e) when (Failures.IsMissing(e) && e.MessageText.Contains("hapostgres", StringComparison.Ordinal))
        {
            // Since the last look: the database was restored, or made anew.
            _isThere = false;
            throw NotCommitted(e);
        }
        catch (Exception e) when (e is not PostgresException refused || !Failures.RefusesCommit(refused))
        {
            error = e;
        }
        // The question needs a connection, and each one of the pool may be at this point. One that breaks meanwhile is given back, too.
        await connection.CloseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool committed = await ResolveAsync(token, CancellationToken.None).ConfigureAwait(false);
        // Such as that of a deferred trigger, which every other attempt would meet, too.
        if (!committed && error is PostgresException { InvariantSeverity: "ERROR" } && !Failures.MayPass(error))
            ExceptionDispatchInfo.Throw(error);
        log.Resolved(token, committed);
        if (!committed)
            throw NotCommitted(error);
    }

    private static NpgsqlException NotCommitted(Exception? reason) => new("The transaction was not committed", reason);

    /// <summary>Whether the transaction with the token has committed; if it has not, it never will.</summary>
    public async Task<bool> ResolveAsync(Guid token, CancellationToken cancel)
    {
        Retries retries = new(maxWait, log);
        while (true)
        {
            Exception reason;
            try
            {
                await using Session session = await pool.OpenAsync(retries, cancel).ConfigureAwait(false);
                await PrepareAsync(session.Connection, cancel).ConfigureAwait(false);
                using Warnings warnings = new(session.Connection);
                await using NpgsqlCommand command = new(Ask, session.Connection)
                {
                    CommandTimeout = Seconds,
                    Parameters = { Token(token) },
                };
                object? committed = await command.ExecuteScalarAsync(cancel).ConfigureAwait(false);
                // It waits for a replica like every commit, and so proves that the earlier one is there, too.
                if (!warnings.Any)
                    return (bool)committed!;
                reason = new TimeoutException("PostgreSQL stopped to wait for a replica.");
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                reason = e;
                _isThere &= !(e is PostgresException asked && Failures.IsMissing(asked));
            }
            // Never with another exception: after that the work would run again, here or in the application.
            bool mayPass = !_isThere || reason is TimeoutException || Failures.MayPass(reason);
            if (!mayPass || retries.Next(reason) is not { } pause)
                throw new CommitOutcomeUnknownException(token, reason);
            await Task.Delay(pause, cancel).ConfigureAwait(false);
        }
    }

    private static async Task MakeAsync(NpgsqlConnection connection)
    {
        await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync().ConfigureAwait(false);
        await using NpgsqlCommand command = new(Make, connection);
        try
        {
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
            await transaction.CommitAsync().ConfigureAwait(false);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            // Another session has made it. Who waited for the lock meanwhile still has in its cache that the schema is missing.
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new InvalidOperationException(
                "The table hapostgres.outcome is not there, and this role may not make it. Run this once as the database's owner:\n" + Make,
                e
            );
        }
    }

    /// <summary>Deletes old rows now and then, beside the work. Where nobody commits there is nothing to delete.</summary>
    private void ForgetInTime()
    {
        long due = Volatile.Read(ref _forgetAt);
        long next = Environment.TickCount64 + (long)s_pause.TotalMilliseconds;
        if (Environment.TickCount64 >= due && Interlocked.CompareExchange(ref _forgetAt, next, due) == due)
            _ = ForgetAsync();
    }

    /// <summary>Deletes rows that nobody asks for any more.</summary>
    public async Task ForgetAsync()
    {
        try
        {
            await using Session session = await pool.OpenAsync(new(maxWait, log), CancellationToken.None).ConfigureAwait(false);
            await using NpgsqlCommand command = new("SELECT hapostgres.forget_outcomes()", session.Connection)
            {
                // Up to the next time: where Npgsql's 30 s are too short, the table would only grow.
                CommandTimeout = (int)s_pause.TotalSeconds,
            };
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is NpgsqlException or ObjectDisposedException)
        {
            log.Kept(e);
        }
    }

    /// <summary>
    /// Random, behind the time (a UUID of version 7, which .NET 8 cannot make). So the rows of a moment are together in the index: after a
    /// checkpoint PostgreSQL writes each page that changes to the WAL, and random tokens change another one each.
    /// </summary>
    private static Guid NewToken()
    {
        Span<byte> token = stackalloc byte[16];
        Guid.NewGuid().TryWriteBytes(token, bigEndian: true, out _);
        Span<byte> time = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(time, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        time[2..].CopyTo(token);
        token[6] = (byte)((token[6] & 0x0F) | 0x70);
        return new(token, bigEndian: true);
    }

    private static NpgsqlBatchCommand With(Guid token) => new(Write) { Parameters = { Token(token) } };

    private static NpgsqlParameter Token(Guid token) => new() { Value = token, NpgsqlDbType = NpgsqlDbType.Uuid };

    /// <summary>What a connection was warned of: "canceling wait for synchronous replication" comes with a COMMIT that succeeded.</summary>
    private sealed class Warnings : IDisposable
    {
        private readonly NpgsqlConnection _connection;

        public Warnings(NpgsqlConnection connection)
        {
            _connection = connection;
            connection.Notice += Notice;
        }

        public bool Any { get; private set; }

        private void Notice(object sender, NpgsqlNoticeEventArgs e) => Any |= e.Notice.InvariantSeverity == "WARNING";

        public void Dispose() => _connection.Notice -= Notice;
    }
}
