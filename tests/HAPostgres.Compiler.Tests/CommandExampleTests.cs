using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres;

/// <summary>
/// What the pages tell a reader to type is there: docs/commands.md has every command and option, from the program's own help.
/// </summary>
public partial class CommandExampleTests
{
    private const string Everywhere = "Global options";

    private static readonly Dictionary<string, string> s_sections = Section()
        .Matches(Read("docs/commands.md"))
        .ToDictionary(static m => m.Groups["title"].Value, static m => m.Groups["text"].Value);

    public static TheoryData<string> Pages =>
        [.. Directory.GetFiles(Path.Combine(Samples.Root, "docs"), "*.md").Select(static f => $"docs/{Path.GetFileName(f)}"), "README.md"];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_command_and_option_exists(string page)
    {
        foreach (Match example in Example().Matches(Read(page)))
        {
            // What follows "--" is for psql.
            string[] words = example.Groups["words"].Value.Split(" -- ")[0].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (!s_sections.TryGetValue(words[0], out string? help))
            {
                Assert.False(example.Groups["program"].Success, $"{page}: there is no command '{words[0]}'");
                continue;
            }
            if (words is ["dev", var shared, ..])
                help += s_sections.GetValueOrDefault(shared);
            foreach (string option in words.Where(static w => w.StartsWith("--", StringComparison.Ordinal)))
                Assert.True(
                    (help + s_sections[Everywhere]).Contains($"`{option}", StringComparison.Ordinal),
                    $"{page}: {words[0]} has no {option}"
                );
        }
    }

    private static string Read(string page) => File.ReadAllText(Path.Combine(Samples.Root, page));

    [GeneratedRegex(@"^## (?<title>.+)\n(?<text>(?:(?!## ).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Section();

    /// <summary>A command behind the program's name, or alone in the text.</summary>
    [GeneratedRegex(@"((?<program>(\$ |`|&& )hapg |--project deploy -- )|`)(?<words>[a-z][a-z-]*( [^`\n#|&;]*)?)")]
    private static partial Regex Example();
}
