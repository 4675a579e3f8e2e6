namespace HAPostgres.Images.Tests;

public class ElectionTests
{
    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public Task The_member_with_the_newest_history_is_selected(int version) => Run("test_election.py", version);

    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public Task Commits_that_the_leader_lacks_are_found(int version) => Run("test_divergence.py", version);

    [Fact]
    public Task A_member_stays_unverified_although_its_disk_rejects_the_mark() => Run("test_witness.py", 17);

    [Fact]
    public Task Only_the_silence_of_a_known_leader_is_measured() => Run("test_pulse.py", 17);

    [Fact]
    public Task The_lock_is_released_early_only_if_every_condition_holds() => Run("test_release.py", 17);

    [Fact]
    public Task Writes_to_etcd_succeed_after_a_broken_pipe() => Run("test_etcd_connection.py", 17);

    private static async Task Run(string file, int version)
    {
        string tests = File.ReadAllText(Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests", file));

        // Without a list of the members, as in the configuration of an earlier release, the election permits everything.
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg{version}",
            $"python3 -m hapg_agent.election promote && python3 /tests/{file} 2>&1",
            new Dictionary<string, string> { [$"/tests/{file}"] = tests },
            ["--tmpfs", "/tmp:exec,mode=1777"]
        );

        Assert.True(code == 0 && output.TrimEnd().EndsWith("OK", StringComparison.Ordinal), output);
    }
}
