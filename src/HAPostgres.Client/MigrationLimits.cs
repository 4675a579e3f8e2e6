namespace HAPostgres.Client;

/// <summary>How long a migration waits for locks. Only tests use other values.</summary>
internal sealed record MigrationLimits
{
    public TimeSpan ShortWait { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>For this long after the first conflict, each attempt has the short wait.</summary>
    public TimeSpan ShortPhase { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Lets the queries finish that have queued behind an attempt.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time from the first conflict to the last attempt.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Npgsql's default command timeout, which is the longest wait of plain EF Core.</summary>
    public TimeSpan PlainWait { get; init; } = TimeSpan.FromSeconds(30);
}
