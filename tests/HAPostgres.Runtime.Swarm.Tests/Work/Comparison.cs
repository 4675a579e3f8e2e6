using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit;

namespace HAPostgres.Cluster.Work;

/// <summary>Records the outcomes of work on each target, and compares the ports with the plain server.</summary>
internal sealed class Comparison(Target plain)
{
    /// <summary>Protects against hanging. No test expects work to take this long.</summary>
    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);

    private readonly ConcurrentDictionary<(Kind Kind, string Target), string> _outcomes = [];

    /// <summary>Runs the kinds one after another. A read-only target gets only the kinds that do not write.</summary>
    public async Task Run(Target target, params IEnumerable<Kind> kinds)
    {
        foreach (Kind kind in kinds.Where(k => !k.Writes || target.Leader is null))
        {
            var watch = Stopwatch.StartNew();
            string outcome = "";
            if (await Record.ExceptionAsync(async () => outcome = await kind.Run(target).WaitAsync(Bound)) is { } failure)
                outcome = $"{Failure.KindOf(failure)}: {failure.Message}";
            _outcomes[(kind, target.Name)] = outcome;
            TestContext.Current.TestOutputHelper!.WriteLine($"{kind.Name} on {target} ({watch.Elapsed.TotalSeconds:F1} s): {outcome}");
        }
    }

    /// <summary>The plain server must have the expected outcome, so that equal failures do not pass.</summary>
    public IEnumerable<string> Differences() =>
        from entry in _outcomes
        let kind = entry.Key.Kind
        let reference = entry.Key.Target == plain.Name ? kind.Expected : _outcomes[(kind, plain.Name)]
        where entry.Value != reference
        orderby kind.Name, entry.Key.Target
        select $"{kind.Name} on {entry.Key.Target}: '{entry.Value}' instead of '{reference}'";
}
