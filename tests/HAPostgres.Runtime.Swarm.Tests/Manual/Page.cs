using System.Text.RegularExpressions;

namespace HAPostgres.Cluster.Manual;

/// <summary>Reads the examples on a page of the manual.</summary>
internal static class Page
{
    public static string[] CodeBlocks(string page, string language) =>
        [
            .. Regex
                .Matches(File.ReadAllText(Path.Combine(Repository.Root, "docs", page)), $"(?s)```{language}\n(.*?)```")
                .Select(static m => m.Groups[1].Value),
        ];
}
