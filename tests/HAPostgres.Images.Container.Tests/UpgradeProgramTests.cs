using HAPostgres.Objects;

namespace HAPostgres.Images.Tests;

public class UpgradeProgramTests
{
    [Theory]
    [InlineData("Checks")]
    [InlineData("Members")]
    public async Task The_upgrade_program_passes_its_tests_with_real_servers(string group)
    {
        string path = Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/test_upgrade.py");
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            $"PYTHONPATH=/usr/local/lib/upgrade python3 /tests/test.py {group} 2>&1",
            new Dictionary<string, string>
            {
                ["/tests/test.py"] = await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken),
                ["/tests/extension-check.sql"] = ObjectScript.ExtensionCheck,
            }
        );
        Assert.True(code == 0, output);
    }
}
