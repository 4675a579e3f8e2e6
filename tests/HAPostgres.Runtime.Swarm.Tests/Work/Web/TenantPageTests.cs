using HAPostgres.Cluster.Manual;
using Xunit;

namespace HAPostgres.Cluster.Work.Web;

public sealed class TenantPageTests
{
    [Fact]
    public void The_manual_shows_the_code_that_the_tests_run()
    {
        string folder = Path.Combine(Repository.Root, "tests", "HAPostgres.Runtime.Swarm.Tests", "Work", "Web");
        string sources = WithoutSpaces(string.Concat(Directory.GetFiles(folder, "*.cs").Select(File.ReadAllText)));
        string[] shown = [.. Page.CodeBlocks(NotesApplication.ManualPage, "csharp").SelectMany(static block => block.Split("\n\n"))];

        Assert.NotEmpty(shown);
        Assert.All(shown, code => Assert.Contains(WithoutSpaces(code), sources, StringComparison.Ordinal));
    }

    private static string WithoutSpaces(string code) => string.Concat(code.Where(static c => !char.IsWhiteSpace(c)));
}
