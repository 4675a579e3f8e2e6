using System.CommandLine.Parsing;

namespace HAPostgres.Runtime.Cli;

/// <summary>Durations on the command line, in the manifest's spelling: "90s", "10min".</summary>
internal static class DurationText
{
    /// <summary>About 100 years. Longer durations could overflow a <see cref="TimeSpan"/> or a date.</summary>
    private static readonly Duration s_longest = Duration.FromSeconds(36_500L * 86_400);

    public static TimeSpan Parse(ArgumentResult result)
    {
        string text = result.Tokens.Count > 0 ? result.Tokens[0].Value : "";
        if (Duration.TryParse(text, out Duration duration) && duration.Milliseconds > 0)
            return (duration < s_longest ? duration : s_longest).TimeSpan;
        result.AddError($"'{text}' is not a valid duration. Use a positive integer followed by s, min or h, such as 90s or 10min.");
        return default;
    }
}
