using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres;

/// <summary>Keeps the wording of diagnostics in one reviewable file, so that other tests need not quote sentences.</summary>
public partial class WordingSnapshotTests
{
    [Fact]
    public void Diagnostics_for_the_bad_samples_of_rule_pages_match_the_snapshot()
    {
        string path = Path.Combine(Samples.Root, "tests", "HAPostgres.Compiler.Tests", "WordingSnapshot.txt");
        string[] actual =
        [
            .. Diagnostics()
                .OrderBy(static d => d.Id, StringComparer.Ordinal)
                .Select(static d => $"{d.Id}: {ImageHash().Replace(d.Message, "HASH")}"),
        ];
        if (Environment.GetEnvironmentVariable("HAPOSTGRES_UPDATE_SNAPSHOTS") == "1")
            File.WriteAllText(path, string.Join('\n', actual) + "\n");

        string[] expected = File.ReadAllLines(path);

        Assert.NotEmpty(actual);
        Assert.True(
            expected.SequenceEqual(actual),
            string.Join(
                '\n',
                [
                    "The diagnostics differ from WordingSnapshot.txt. To accept them, rerun with HAPOSTGRES_UPDATE_SNAPSHOTS=1.",
                    .. expected.Except(actual).Select(static line => $"- {line}"),
                    .. actual.Except(expected).Select(static line => $"+ {line}"),
                ]
            )
        );
    }

    /// <summary>Excludes build and analyzer rules, whose samples need more than the manifest compiler.</summary>
    private static IEnumerable<(string Id, string Message)> Diagnostics() =>
        Pages(RulePageTests.OfManifests)
            .SelectMany(static p => Samples.Compile(p.Bad).Diagnostics)
            .Concat(Pages(RulePageTests.OfProjects).SelectMany(static p => Project.Check(p.First, p.Bad)))
            .Select(static d => (d.Rule.Id, d.Message))
            .Concat(
                Pages(RulePageTests.OfChanges)
                    .SelectMany(static p => TopologyChanges.Check(Samples.Compile(p.Deployed).Topology!, Samples.Compile(p.Bad).Topology!))
                    .Select(static f => (f.Rule.Id, f.Message))
            );

    private static IEnumerable<RulePage> Pages(TheoryData<string> ids) => ids.Select(static row => RulePage.Of(row.Data));

    /// <summary>An image's tag changes with every edit to its files.</summary>
    [GeneratedRegex(@"(?<=/hapostgres/\w+:)[0-9a-f]{12}")]
    private static partial Regex ImageHash();
}
