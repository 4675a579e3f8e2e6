using HAPostgres.Runtime.Agent;

namespace HAPostgres.Images.Tests;

public class HostProgramTests
{
    [Fact]
    public async Task The_agent_handles_other_engines_firewalls_and_encodings()
    {
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            "cd /tmp && for part in host session; do base64 -d /tests/$part >part.zip && python3 -m zipfile -e part.zip .; done && "
                + "PYTHONPATH=/tmp:/tests python3 -m unittest test_hosts 2>&1",
            new Dictionary<string, string>
            {
                ["/tests/test_hosts.py"] = await File.ReadAllTextAsync(
                    Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/test_hosts.py"),
                    TestContext.Current.CancellationToken
                ),
                ["/tests/host"] = AgentBundle.For("host.inspection.probe"),
                ["/tests/session"] = AgentBundle.For("upgrade.jobs.run"),
            }
        );

        Assert.True(code == 0, output);
    }
}
