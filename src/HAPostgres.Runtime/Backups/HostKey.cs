using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Backups;

/// <summary>The host key of an SSH server that keeps a repository.</summary>
internal static partial class HostKey
{
    /// <param name="message">Of pgBackRest, which writes fingerprints in hexadecimal digits.</param>
    /// <returns>What to do where the server presents another key than the manifest has; null where that is not the fault.</returns>
    public static string? Explain(string message) =>
        Mismatch().Match(message) is { Success: true } found
            ? $"the SSH server presented host key {Shown(found.Groups["presented"].Value)}, but \"fingerprint\" in the manifest is "
                + $"{Shown(found.Groups["stated"].Value)}. If ssh-keygen on the server confirms the presented key, update the manifest"
            : null;

    // As ssh-keygen shows it, which leaves the padding away.
    private static string Shown(string digits) => $"SHA256:{Convert.ToBase64String(Convert.FromHexString(digits)).TrimEnd('=')}";

    [GeneratedRegex(
        @"host \[(?<presented>[0-9a-f]{64})\] and configured fingerprint \([^)]*\) \[(?<stated>[0-9a-f]{64})\] do not match",
        RegexOptions.None,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex Mismatch();
}
