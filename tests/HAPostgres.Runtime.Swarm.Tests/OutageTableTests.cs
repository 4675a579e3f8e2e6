using System.Reflection;
using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres.Cluster;

public class OutageTableTests
{
    private const string Header = "| State | Do this first | Command |\n|---|---|---|\n";

    /// <summary>Set HAPOSTGRES_UPDATE_SNAPSHOTS=1 to rewrite the table.</summary>
    [Fact]
    public void The_troubleshooting_page_lists_exactly_the_tested_states()
    {
        IEnumerable<string> rows =
            from type in typeof(OutageTest).Assembly.GetTypes()
            orderby type.Name
            from method in type.GetMethods().OrderBy(static m => m.MetadataToken)
            from outage in method.GetCustomAttributes<OutageAttribute>()
            select $"| {outage.State} | {outage.Person} | `{outage.Command}` |\n";
        string table = Header + string.Concat(rows),
            pattern = $@"{Regex.Escape(Header)}(\|.*\n)*",
            path = Path.Combine(Repository.Root, "docs", "troubleshooting.md");
        if (Environment.GetEnvironmentVariable("HAPOSTGRES_UPDATE_SNAPSHOTS") == "1")
            File.WriteAllText(path, Regex.Replace(File.ReadAllText(path), pattern, table));

        Assert.Equal(table, Regex.Match(File.ReadAllText(path), pattern).Value);
    }
}
