using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres;

/// <summary>Links between the pages lead to a file, and to a heading in it.</summary>
public partial class LinkTests
{
    private static readonly string[] s_folders =
    [
        ".",
        "docs",
        "docs/contributing",
        "docs/rules",
        "benchmarks/results",
        "tests/lab",
        "images",
    ];

    public static TheoryData<string> Pages =>
        [.. s_folders.SelectMany(static f => Directory.EnumerateFiles(Path.Combine(Samples.Root, f), "*.md")).Select(Name).Order()];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_link_leads_somewhere(string page)
    {
        string folder = Path.GetDirectoryName(Path.Combine(Samples.Root, page))!;
        foreach (Match link in Link().Matches(Prose(File.ReadAllText(Path.Combine(Samples.Root, page)))))
        {
            string target = link.Groups["file"].Value is { Length: > 0 } file
                ? Path.Combine(folder, file)
                : Path.Combine(Samples.Root, page);
            Assert.True(File.Exists(target) || Directory.Exists(target), $"{page}: {link.Value} leads to no file");
            if (link.Groups["heading"].Value is { Length: > 0 } heading)
                Assert.True(Headings(File.ReadAllText(target)).Contains(heading), $"{page}: {link.Value} leads to no heading");
        }
    }

    private static string Name(string path) => Path.GetRelativePath(Samples.Root, path);

    private static string Prose(string text) => Code().Replace(text, "");

    /// <summary>As GitHub names them.</summary>
    private static HashSet<string> Headings(string text) =>
        [
            .. Heading()
                .Matches(Prose(text))
                .Select(static m => Dropped().Replace(m.Groups["text"].Value.Trim().ToLowerInvariant(), "").Replace(' ', '-')),
        ];

    [GeneratedRegex(@"\]\((?!https?:|mailto:)(?<file>[^)#\s]*)(#(?<heading>[^)\s]+))?\)")]
    private static partial Regex Link();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Code();

    [GeneratedRegex("^#+ (?<text>.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Dropped();
}
