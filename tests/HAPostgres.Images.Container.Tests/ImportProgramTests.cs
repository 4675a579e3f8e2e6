namespace HAPostgres.Images.Tests;

public class ImportProgramTests
{
    private static readonly string[] s_files = ["test_import.py", "import_servers.py", "import-source.sql"];

    [Theory]
    [InlineData("Imports", 17)]
    [InlineData("Variants", 17)]
    [LongData("Faults", 17)]
    [LongData("Kills", 17)]
    [LongData("Imports", 15)]
    [LongData("Imports", 18)]
    public async Task The_importer_passes_its_tests_with_real_servers(string group, int version)
    {
        string folder = Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests");
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(version),
            $"python3 /tests/test_import.py {group} 2>&1",
            s_files.ToDictionary(static f => $"/tests/{f}", f => File.ReadAllText(Path.Combine(folder, f))),
            "--init",
            "--tmpfs=/run/secrets:mode=1777"
        );
        Assert.True(code == 0, output);
    }
}
