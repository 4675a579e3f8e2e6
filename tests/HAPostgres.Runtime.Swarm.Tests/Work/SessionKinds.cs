using System.Security.Cryptography;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster.Work;

/// <summary>Short work that uses the features of the protocol and of a session.</summary>
internal static class SessionKinds
{
    public static Kind[] All { get; } =
    [
        new("A large value", "received: True, returned: True", LargeValue),
        new("COPY in and out", "20000 rows, equal: True", Copy, Writes: true),
        new("Cursors", "1 502, after the commit: 1 1000", Cursors),
        new("LISTEN and NOTIFY", "first second", Notifications, Writes: true),
        new("A temporary table", "own rows: 3, visible to others: False", TemporaryTable, Writes: true),
        new("An advisory lock", "available while held: False, afterward: True", AdvisoryLock),
        new("Prepared statements", "2 4 6 42", PreparedStatements),
        new("Cancel requests", "57014 57014 57014 57014 57014, other sessions: 1 1", CancelRequests),
    ];

    private static async Task<string> LargeValue(Target target)
    {
        byte[] value = RandomNumberGenerator.GetBytes(16 << 20);
        await using Session session = await target.Open();
        await using NpgsqlCommand echo = new("SELECT sha256($1), $1", session.Connection) { Parameters = { new() { Value = value } } };
        await using NpgsqlDataReader row = await echo.ExecuteReaderAsync();
        await row.ReadAsync();
        bool received = row.GetFieldValue<byte[]>(0).SequenceEqual(SHA256.HashData(value));
        return $"received: {received}, returned: {row.GetFieldValue<byte[]>(1).SequenceEqual(value)}";
    }

    private static async Task<string> Copy(Target target)
    {
        string table = target.Own("work.copied");
        string rows = string.Concat(Enumerable.Range(1, 20000).Select(static i => $"{i}\tGrüße\\t{new string('x', i % 200)}\n"));
        await using Session session = await target.Open();
        await session.Run($"CREATE TABLE {table} (id int, body text)");
        await using (TextWriter import = await session.Connection.BeginTextImportAsync($"COPY {table} FROM STDIN"))
            await import.WriteAsync(rows);
        string count = await session.Run($"SELECT count(*) FROM {table}");
        using TextReader export = await session.Connection.BeginTextExportAsync($"COPY (TABLE {table} ORDER BY id) TO STDOUT");
        return $"{count} rows, equal: {await export.ReadToEndAsync() == rows}";
    }

    private static async Task<string> Cursors(Target target)
    {
        await using Session session = await target.Open();
        await session.Run("BEGIN");
        await session.Run("DECLARE plain CURSOR FOR SELECT generate_series(1, 1000)");
        await session.Run("DECLARE held SCROLL CURSOR WITH HOLD FOR SELECT generate_series(1, 1000)");
        string before = $"{await session.Run("FETCH plain")} {await session.Run("MOVE 500 plain; FETCH plain")}";
        await session.Run("COMMIT");
        return $"{before}, after the commit: {await session.Run("FETCH held")} {await session.Run("FETCH LAST held")}";
    }

    private static async Task<string> Notifications(Target target)
    {
        string channel = target.Own("channel");
        List<string> payloads = [];
        await using Session listener = await target.Open();
        listener.Connection.Notification += (_, notification) => payloads.Add(notification.Payload);
        await listener.Run($"LISTEN {channel}");
        await target.StartingAt(2).Run($"NOTIFY {channel}, 'first'; NOTIFY {channel}, 'second'");
        while (payloads.Count < 2)
            await listener.Connection.WaitAsync();
        return string.Join(' ', payloads);
    }

    private static async Task<string> TemporaryTable(Target target)
    {
        await using Session session = await target.Open();
        await session.Run("CREATE TEMPORARY TABLE scratch AS SELECT generate_series(1, 3)");
        string visible = await target.Run("SELECT to_regclass('scratch') IS NOT NULL");
        return $"own rows: {await session.Run("SELECT count(*) FROM scratch")}, visible to others: {visible}";
    }

    private static async Task<string> AdvisoryLock(Target target)
    {
        string attempt = $"SELECT pg_try_advisory_xact_lock({target.Port})";
        await using Session holder = await target.Open(),
            other = await target.Open();
        await holder.Run($"SELECT pg_advisory_lock({target.Port})");
        string whileHeld = await other.Run(attempt);
        await holder.Run($"SELECT pg_advisory_unlock({target.Port})");
        return $"available while held: {whileHeld}, afterward: {await other.Run(attempt)}";
    }

    private static async Task<string> PreparedStatements(Target target)
    {
        await using Session session = await target.Open();
        NpgsqlParameter<int> number = new();
        await using NpgsqlCommand doubled = new("SELECT 2 * $1", session.Connection) { Parameters = { number } };
        await doubled.PrepareAsync();
        await session.Run("PREPARE answer AS SELECT 42");
        List<object?> results = [];
        for (number.TypedValue = 1; number.TypedValue <= 3; number.TypedValue++)
            results.Add(await doubled.ExecuteScalarAsync());
        return $"{string.Join(' ', results)} {await session.Run("EXECUTE answer")}";
    }

    /// <summary>The other sessions would make a proxy that balances by load send each request to another replica.</summary>
    private static async Task<string> CancelRequests(Target target)
    {
        await using Session session = await target.Open(),
            second = await target.Open(),
            third = await target.Open();
        using SemaphoreSlim started = new(0);
        session.Connection.Notice += (_, _) => started.Release();
        List<string> results = [];
        for (int i = 0; i < 5; i++)
        {
            await using NpgsqlCommand command = new("DO $$ BEGIN RAISE NOTICE 'started'; PERFORM pg_sleep(20); END $$", session.Connection);
            Task running = command.ExecuteNonQueryAsync();
            await Task.WhenAny(started.WaitAsync(), running);
            command.Cancel();
            results.Add(await Record.ExceptionAsync(() => running) is { } failure ? Failure.KindOf(failure) : "completed");
        }
        return $"{string.Join(' ', results)}, other sessions: {await second.Run("SELECT 1")} {await third.Run("SELECT 1")}";
    }
}
