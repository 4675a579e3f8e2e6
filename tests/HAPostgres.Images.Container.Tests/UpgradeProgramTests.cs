using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;

namespace HAPostgres.Images.Tests;

public class UpgradeProgramTests
{
    [LongTheory]
    [InlineData("Checks")]
    [InlineData("Members")]
    [InlineData("Slots")]
    public Task The_upgrade_program_passes_its_tests_with_real_servers(string group) => RunAsync(group);

    [LongFact]
    public async Task A_canceled_upgrade_resumes_the_poolers()
    {
        // The Patroni image has no PgBouncer, but both images have the same Debian release.
        (int code, string archive) = await ToolImage.Run(
            $"hapostgres/pgbouncer:{ProductVersion.Text}",
            "cd /tmp && cp /usr/sbin/pgbouncer $(ldd /usr/sbin/pgbouncer | grep -oE '/\\S*(event|cares)\\S*') . && tar c * | base64",
            new Dictionary<string, string>()
        );
        Assert.True(code == 0, archive);
        await RunAsync("Poolers", $"base64 -d <<'END' | tar x -C /tmp\n{archive}\nEND\n");
    }

    private static async Task RunAsync(string group, string setup = "")
    {
        string path = Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/test_upgrade.py");
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            "bash /tests/setup.sh && base64 -d /tests/agent >/tmp/agent.zip && "
                + $"PYTHONPATH=/tmp/agent.zip python3 /tests/test.py {group} 2>&1",
            new Dictionary<string, string>
            {
                ["/tests/test.py"] = await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken),
                ["/tests/setup.sh"] = setup,
                ["/tests/agent"] = AgentBundle.For("upgrade.jobs.run"),
                ["/tests/extension-check.sql"] = ObjectScript.ExtensionCheck,
            }
        );
        Assert.True(code == 0, output);
    }
}
