using System.Text.RegularExpressions;
using HAPostgres.Qualification.Scenarios;

namespace HAPostgres.Qualification;

public sealed class ScenarioListTests
{
    private static IEnumerable<Scenario> All => ScenarioList.Parts.SelectMany(static p => p.Scenarios);

    [Fact]
    public void Every_scenario_is_listed_once() =>
        Assert.Equal(
            typeof(Scenario)
                .Assembly.GetTypes()
                .Where(static t => t.IsSubclassOf(typeof(Scenario)) && !t.IsAbstract)
                .Select(static t => t.Name)
                .Order(),
            All.Select(static s => s.Name).Order()
        );

    [Fact]
    public void The_release_qualification_deploys_only_once()
    {
        IReadOnlyList<Scenario> scenarios = ScenarioList.Release.Scenarios;

        Assert.Equal([new(ScenarioList.PreviousRelease, 15), new(null, 15)], scenarios.Take(2).Select(static s => s.Needs));
        Assert.All(scenarios.Skip(2), static s => Assert.Null(s.Needs));
    }

    [Theory]
    [InlineData("older", "older", "UnfinishedUpgrade OneYearCertificatesExpired EtcdLostBeforeUpdate EtcdMembersDiffer")]
    [InlineData("diskfull", "selected", "DiskFull")]
    [InlineData("AllDisksFull Import", "selected", "AllDisksFull Import")]
    [InlineData("--from AddressChanged", "selected", "AddressChanged HostReplaced")]
    public void The_arguments_select_a_part_some_scenarios_or_the_rest_of_a_part(string arguments, string part, string scenarios)
    {
        Part selected = Part.Select(ScenarioList.Parts, arguments.Split(' '));

        Assert.Equal((part, scenarios), (selected.Name, string.Join(' ', selected.Scenarios.Select(static s => s.Name))));
    }

    [Theory]
    [InlineData("Nothing")]
    [InlineData("--from")]
    [InlineData("--from release")]
    [InlineData("DiskFull Nothing")]
    public void Wrong_arguments_are_rejected_with_the_list_of_scenarios(string arguments) =>
        Assert.Contains(
            "release: UpdateFromPreviousRelease MajorUpgrade",
            Assert.Throws<ArgumentException>(() => Part.Select(ScenarioList.Parts, arguments.Split(' '))).Message,
            StringComparison.Ordinal
        );

    /// <summary>Set HAPOSTGRES_UPDATE_SNAPSHOTS=1 to rewrite the table.</summary>
    [Fact]
    public void The_troubleshooting_page_lists_exactly_the_tested_outages()
    {
        const string Header = "| State | Do this first | Command |\n|---|---|---|\n";
        IEnumerable<Outage> outages = All.OfType<Outage>().OrderBy(static o => o.GetType().MetadataToken);
        string table = Header + string.Concat(outages.Select(static o => $"{o.TableRow}\n")),
            pattern = $@"{Regex.Escape(Header)}(\|.*\n)*",
            path = Path.Combine(Repository.Root, "docs", "troubleshooting.md");
        if (Environment.GetEnvironmentVariable("HAPOSTGRES_UPDATE_SNAPSHOTS") == "1")
            File.WriteAllText(path, Regex.Replace(File.ReadAllText(path), pattern, table));

        Assert.Equal(table, Regex.Match(File.ReadAllText(path), pattern).Value);
    }
}
