using System.Text.RegularExpressions;

namespace HAPostgres.Testing;

/// <summary>What <c>deploy</c> prints.</summary>
public static class DeployOutput
{
    /// <summary>Throws unless it has taken exactly the steps of the plan that it showed, with their numbers and words.</summary>
    /// <returns>How many they were.</returns>
    public static int TookWhatItShowed(string output)
    {
        MatchCollection plan = Regex.Matches(output, @"(step \d+): (.+) \(");
        string[] shown = [.. plan.Select(m => $"{m.Groups[1]} of {plan.Count}: {m.Groups[2]}")];
        string[] taken = [.. Regex.Matches(output, @"step \d+ of \d+: .+").Select(static m => m.Value)];
        return shown.Length > 0 && shown.SequenceEqual(taken)
            ? shown.Length
            : throw new InvalidOperationException($"shown:\n{string.Join('\n', shown)}\ntaken:\n{string.Join('\n', taken)}\n\n{output}");
    }
}
