using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres;

/// <summary>Rules for the pages that users read.</summary>
public class ManualTests
{
    private static readonly string[] s_folders = ["", "docs", "docs/rules", "benchmarks/results"];

    private static IEnumerable<string> Pages => s_folders.SelectMany(static f => Directory.GetFiles(Path.Combine(Samples.Root, f), "*.md"));

    [Fact]
    public void No_page_names_a_commit() =>
        Assert.DoesNotContain(Pages, static p => Regex.IsMatch(File.ReadAllText(p), @"\b(?=\d*[a-f])(?=[a-f]*\d)[\da-f]{7,9}\b"));

    [Fact]
    public void Only_the_page_of_limits_says_what_is_untested() =>
        Assert.Equal(
            ["limits.md"],
            Pages.Where(static p => Regex.IsMatch(File.ReadAllText(p), @"(?i)untested|not\s+(been\s+)?tested")).Select(Path.GetFileName)
        );

    [Fact]
    public void The_index_lists_every_page()
    {
        string docs = Path.Combine(Samples.Root, "docs"),
            index = File.ReadAllText(Path.Combine(docs, "README.md"));

        Assert.All(Directory.GetFiles(docs, "*.md").Select(Path.GetFileName).Except(["README.md"]), page =>
            Assert.Contains($"]({page})", index, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void The_changelog_lists_versions_from_the_newest_and_each_earlier_one_has_update_steps()
    {
        Version[] versions = [.. LinesAfter("## ", "CHANGELOG.md").Select(Version.Parse)];

        Assert.Equal(Version.Parse(ProductVersion.Text).ToString(2), versions[0].ToString(2));
        Assert.Equal(versions.Distinct().OrderDescending(), versions);
        Assert.Equal(versions[1..], LinesAfter("### From ", "docs/updating.md").Select(Version.Parse));
    }

    /// <summary>A version of three numbers has no revision. Its heading is committed before its tag exists.</summary>
    [Fact]
    public void The_changelog_names_no_later_build_than_this_one()
    {
        string git = Path.Combine(Samples.Root, ".git");
        Assert.SkipWhen(!Path.Exists(git) || File.Exists(Path.Combine(git, "shallow")), "The version needs the complete Git history.");
        Version built = Version.Parse(ProductVersion.Full.Split('-')[0]);

        Assert.DoesNotContain(LinesAfter("## ", "CHANGELOG.md").Select(Version.Parse), v => v.Revision >= 0 && v > built);
    }

    /// <summary>DeploymentTutorialTests and QuickStartTests run the commands of those pages.</summary>
    [Fact]
    public void The_README_reaches_a_failover_and_a_deployment_with_the_commands_of_the_tutorials() =>
        Assert.Equal(
            [
                .. LinesAfter("$ ", "docs/installation.md").Except(["hapg --version"]),
                .. LinesAfter("$ ", "docs/getting-started.md").Take(4),
                LinesAfter("$ ", "docs/first-deployment.md")
                    .Single(static command => command.Contains(" -- up ", StringComparison.Ordinal)),
            ],
            LinesAfter("$ ", "README.md").Where(static command => !command.StartsWith("./build/", StringComparison.Ordinal))
        );

    private static IEnumerable<string> LinesAfter(string prefix, string page) =>
        File.ReadLines(Path.Combine(Samples.Root, page))
            .Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
            .Select(line => line[prefix.Length..]);
}
