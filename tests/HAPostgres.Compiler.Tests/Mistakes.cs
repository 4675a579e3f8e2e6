using Xunit;

namespace HAPostgres;

internal static class Mistakes
{
    /// <summary>Asserts that a wrong value causes exactly one finding, and that its correction causes none.</summary>
    /// <param name="settings">Top-level settings, with single quotes and with @ in place of the value.</param>
    /// <param name="finding">A pattern for the rule ID and the message.</param>
    public static void AssertFixed(string settings, string wrong, string right, string finding)
    {
        Assert.Matches(finding, Assert.Single(Findings(wrong)).ToString());
        Assert.Empty(Findings(right));

        IEnumerable<ManifestDiagnostic> Findings(string value) =>
            BackupSamples.Compile($", {Fill(settings, value)}").Diagnostics.Where(static d => d.Rule.Id != "HAPG9104");
    }

    public static string Fill(string settings, string value) => settings.Replace("@", value, StringComparison.Ordinal).Replace('\'', '"');
}
