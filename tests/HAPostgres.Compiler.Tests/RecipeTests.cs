using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres;

/// <summary>The manifest sections that the recipes tell a reader to paste.</summary>
public partial class RecipeTests
{
    [Theory]
    [InlineData("backup-recipes.md", "")]
    [InlineData("notification-recipes.md", """ "backup": { "repositories": [{ "host": "c" }] }, """)]
    public void Every_manifest_section_compiles_without_a_diagnostic(string page, string otherSections)
    {
        MatchCollection sections = Section().Matches(File.ReadAllText(Path.Combine(Samples.Root, "docs", page)));

        Assert.NotEmpty(sections);
        Assert.All(sections.Select(static m => m.Groups["json"].Value), json =>
            Assert.Empty(Samples.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{otherSections}} {{json}} }""").Diagnostics)
        );
    }

    [GeneratedRegex("```jsonc(?<json>.*?)```", RegexOptions.Singleline)]
    private static partial Regex Section();
}
