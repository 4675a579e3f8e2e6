namespace HAPostgres.Cluster.Work;

/// <summary>Work during which the client or the server is silent. Each kind uses one connection.</summary>
internal static class WaitingKinds
{
    /// <summary>Longer than the keepalive interval, and than a TCP timeout of 30 seconds.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(40);

    public static Kind[] All { get; } =
    [
        new("A slow reader", "100000 rows, 100000000 characters", SlowReader),
        new("A silent session", "kept", SilentSession),
        new("A long statement", "finished", static t => t.Run($"SELECT 'finished' FROM pg_sleep({s_pause.TotalSeconds})")),
    ];

    /// <summary>The result is larger than all socket buffers between the server and the client.</summary>
    private static async Task<string> SlowReader(Target target)
    {
        await using Session session = await target.Open();
        using TextReader export = await session.Connection.BeginTextExportAsync(
            "COPY (SELECT repeat('x', 1000) FROM generate_series(1, 100000)) TO STDOUT"
        );
        (int rows, int characters) = (0, 0);
        while (await export.ReadLineAsync() is { } row)
        {
            characters += row.Length;
            if (++rows == 1)
                await Task.Delay(s_pause);
        }
        return $"{rows} rows, {characters} characters";
    }

    private static async Task<string> SilentSession(Target target)
    {
        await using Session session = await target.Open();
        await session.Run("SET work.state = 'kept'");
        await Task.Delay(s_pause);
        return await session.Run("SHOW work.state");
    }
}
