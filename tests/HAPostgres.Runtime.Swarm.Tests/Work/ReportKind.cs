namespace HAPostgres.Cluster.Work;

/// <summary>A report whose snapshot is open while the leader updates and vacuums its table and an unrelated table.</summary>
/// <remarks>Run it alone. Any other snapshot in the database would prevent VACUUM from removing the rows.</remarks>
internal static class ReportKind
{
    public static Kind Kind { get; } = new("A report during VACUUM", "report: 1000 1000, other reader: 2000 2000", Run);

    private static async Task<string> Run(Target target)
    {
        string[] tables = [target.Own("work.reported"), target.Own("work.unrelated")];
        await using Session writer = await target.Writer.Open();
        foreach (string table in tables)
            await writer.Run($"CREATE TABLE {table} AS SELECT 1 AS amount FROM generate_series(1, 1000)");
        await target.WaitForReplay();

        await using Session report = await target.Open();
        await report.Run("BEGIN ISOLATION LEVEL REPEATABLE READ");
        string before = await report.Run(Sum(tables[0]));
        foreach (string table in tables)
        {
            await writer.Run($"UPDATE {table} SET amount = 2");
            // Truncation takes an exclusive lock, which conflicts with a report on a replica.
            await writer.Run($"VACUUM (TRUNCATE false) {table}");
        }
        // This commit flushes the WAL that VACUUM wrote.
        await writer.Run($"INSERT INTO {tables[1]} VALUES (0)");
        await target.WaitForReplay();

        string fresh = $"{await target.Run(Sum(tables[0]))} {await target.Run(Sum(tables[1]))}";
        return $"report: {before} {await report.Run(Sum(tables[0]))}, other reader: {fresh}";
    }

    private static string Sum(string table) => $"SELECT sum(amount) FROM {table}";
}
