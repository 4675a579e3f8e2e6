namespace HAPostgres.Images.Tests;

/// <summary>With which versions of PostgreSQL a test of backups runs that takes a minute for each.</summary>
public static class PostgresVersions
{
    private const int Default = 17;

    public static TheoryData<int> WhereLong { get; } =
    [.. new[] { 15, Default, 18 }.Select(static v => new TheoryDataRow<int>(v) { Skip = v == Default ? null : LongTests.Skip })];
}
