using System.Text.RegularExpressions;

namespace HAPostgres.InMemory;

/// <summary>What <c>deploy</c> prints.</summary>
public static class DeployOutput
{
    /// <summary>Throws unless it has taken exactly the steps of the plan that it showed, with their numbers and words.</summary>
    /// <returns>How many they were.</returns>
    public static int TookWhatItShowed(string output)
    {
        MatchCollection plan = Regex.Matches(output, @"(step \d+): (.+) \(");
        string[] shown = [.. plan.Select(static m => $"{m.Groups[1]}: {m.Groups[2]}")];
        // The total is recomputed before each step, and Patroni can briefly report a restart as pending after it has happened.
        string[] taken = [.. Regex.Matches(output, @"(?<!\()(step \d+) of \d+(: .+)").Select(static m => $"{m.Groups[1]}{m.Groups[2]}")];
        return shown.Length > 0 && shown.SequenceEqual(taken)
            ? shown.Length
            : throw new InvalidOperationException($"shown:\n{string.Join('\n', shown)}\ntaken:\n{string.Join('\n', taken)}\n\n{output}");
    }
}
