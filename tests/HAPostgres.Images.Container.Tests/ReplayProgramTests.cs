using HAPostgres.Runtime.Agent;

namespace HAPostgres.Images.Tests;

public class ReplayProgramTests
{
    private static readonly string[] s_modules = ["replay_servers", "test_work", "test_switchover"];

    [LongTheory]
    [InlineData("test_work", 17)]
    [InlineData("test_switchover.Conflicts", 17)]
    [InlineData("test_switchover.Delays", 17)]
    [InlineData("test_work test_switchover.Conflicts", 15)]
    [InlineData("test_work test_switchover.Conflicts", 18)]
    public async Task The_jobs_that_read_and_release_replay_pass_their_tests_with_real_servers(string groups, int version)
    {
        Dictionary<string, string> files = s_modules.ToDictionary(
            static module => $"/tests/{module}.py",
            static module => File.ReadAllText(Path.Combine(Example.Root, $"tests/HAPostgres.Images.Container.Tests/{module}.py"))
        );
        files["/tests/agent"] = AgentBundle.For("patroni.switchover.run");
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(version),
            "cd /tmp && base64 -d /tests/agent >agent.zip && python3 -m zipfile -e agent.zip . && "
                + $"PYTHONPATH=/tmp:/tests python3 -m unittest {groups} 2>&1",
            files,
            ["--init", "--network", "none", "--tmpfs", "/tmp:exec,mode=1777,size=1g"]
        );

        Assert.True(code == 0, output);
    }
}
