namespace HAPostgres.Faults.Results;

/// <summary>What an application saw of a fault.</summary>
/// <param name="Done">Units of work that it was told are committed.</param>
/// <param name="Exceptions">By kind.</param>
/// <param name="Lost">Of those that are done, how many rows are not there.</param>
/// <param name="Doubled">Rows that are there more than once.</param>
/// <param name="Longest">Seconds that the slowest unit took.</param>
internal sealed record UnitsOfWork(int Done, IReadOnlyList<string> Exceptions, int Lost, int Doubled, double Longest)
{
    /// <summary>Whether the application has seen nothing of the fault but the time.</summary>
    public bool IsWhole => (Exceptions.Count, Lost, Doubled) == (0, 0, 0);

    public override string ToString() =>
        IsWhole
            ? "0"
            : $"{Exceptions.Count} exception{(Exceptions.Count == 1 ? "" : "s")}"
                + (Lost > 0 ? $", {Lost} lost" : "")
                + (Doubled > 0 ? $", {Doubled} duplicated" : "");

    public static UnitsOfWork Sum(IEnumerable<UnitsOfWork> all) =>
        all.Aggregate(new UnitsOfWork(0, [], 0, 0, 0), static (sum, next) =>
            new(
                sum.Done + next.Done,
                [.. sum.Exceptions, .. next.Exceptions],
                sum.Lost + next.Lost,
                sum.Doubled + next.Doubled,
                Math.Max(sum.Longest, next.Longest)
            )
        );
}
