using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Status;

internal static class CheckGroups
{
    /// <summary>Merges checks that failed for the same reason. For display only: JSON lists each check.</summary>
    public static IEnumerable<Check> Of(IEnumerable<Check> checks) =>
        checks
            .GroupBy(static c => c.Passed ? c : c with { Name = "" })
            .Select(static g => g.Key with { Name = string.Join(", ", g.Select(static c => c.Name)) });
}
