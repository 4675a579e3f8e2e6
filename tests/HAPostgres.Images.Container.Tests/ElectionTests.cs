namespace HAPostgres.Images.Tests;

public class ElectionTests
{
    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task The_member_with_the_newest_history_is_selected(int version)
    {
        string tests = File.ReadAllText(Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/test_election.py"));

        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg{version}",
            "python3 -m hapg_agent.election promote && python3 /tests/test_election.py 2>&1",
            new Dictionary<string, string> { ["/tests/test_election.py"] = tests },
            ["--tmpfs", "/tmp:exec,mode=1777"]
        );

        Assert.True(code == 0 && output.TrimEnd().EndsWith("OK", StringComparison.Ordinal), output);
    }
}
