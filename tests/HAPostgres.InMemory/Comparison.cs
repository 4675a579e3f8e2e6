namespace HAPostgres.InMemory;

/// <summary>Models hapg_agent/election/comparison.py.</summary>
internal static class Comparison
{
    public static IEnumerable<string> Eligible(IReadOnlyDictionary<string, Report> reports) =>
        reports.Where(static r => r.Value is { Timeline: > 0, Priority: > 0 }).Select(static r => r.Key).Order(StringComparer.Ordinal);

    public static Verdict Decide(IEnumerable<string> members, IReadOnlyDictionary<string, Report> reports)
    {
        List<string> used = [.. reports.Keys.Where(m => !reports[m].Empty)];
        string? candidate = Eligible(reports)
            .Where(m => !reports[m].Diverged)
            .MaxBy(m => (Progress(reports[m]), reports[m].Primary, reports[m].Priority));
        Report? best = candidate is null ? null : reports[candidate];
        var obstacles =
            from name in members.Union(used).Order(StringComparer.Ordinal)
            where used.Count > 0 || !reports.ContainsKey(name)
            let reason = Obstacle(reports.GetValueOrDefault(name), best)
            where reason is not null
            select (name, reason);
        return new(candidate, obstacles.ToDictionary());
    }

    private static (int, long) Progress(Report report) => (report.Timeline, report.Position);

    private static string? Obstacle(Report? report, Report? best) =>
        report switch
        {
            null => "has not been examined",
            { Empty: true } => "has no data, so its disk may be unmounted",
            { Timeline: 0 } => best is null ? "has an incomplete copy" : null,
            { Diverged: true } => "has diverged from the previous leader",
            _ when report.Timeline == best?.Timeline && !report.Forks.SequenceEqual(best.Forks) =>
                $"has a different timeline {report.Timeline}",
            _ when best is null || Progress(report).CompareTo(Progress(best)) > 0 => "has the newest data, but is not allowed to lead",
            _ => null,
        };

    /// <param name="Timeline">0 for an empty or incomplete directory.</param>
    internal sealed record Report(int Timeline, long Position, string[] Forks, int Priority, bool Primary = false)
    {
        public bool Empty { get; init; }

        public bool Waiting { get; init; }

        public bool Diverged { get; init; }
    }

    internal sealed record Verdict(string? Candidate, Dictionary<string, string> Obstacles)
    {
        public bool Selects(string? member) => Candidate == member && Obstacles.Count == 0;
    }
}
