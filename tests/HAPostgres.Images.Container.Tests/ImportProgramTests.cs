using HAPostgres.Runtime.Agent;

namespace HAPostgres.Images.Tests;

public class ImportProgramTests
{
    private static readonly string s_folder = Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests");

    [LongTheory]
    [InlineData("test_import.Imports", 17)]
    [InlineData("test_import.Variants", 17)]
    [InlineData("test_import_fidelity.Values", 17)]
    [InlineData("test_import_fidelity.Activity", 17)]
    [InlineData("test_import_sources.Sources", 17)]
    [InlineData("test_import_access.Access", 17)]
    [InlineData("test_import_access.Access.test_the_owner_of_the_database_does_not_get_the_tables_of_the_superuser", 15)]
    [InlineData("test_import_access.Access.test_the_owner_of_the_database_does_not_get_the_tables_of_the_superuser", 18)]
    [InlineData("test_import.Faults", 17)]
    [InlineData("test_import.Kills", 17)]
    [InlineData("test_import_fidelity.Scale", 17)]
    [InlineData("test_import.Imports.test_everything_arrives_and_returns", 15)]
    [InlineData("test_import.Imports.test_everything_arrives_and_returns", 18)]
    public Task The_importer_passes_its_tests_with_real_servers(string groups, int version) => RunAsync(groups, version, []);

    /// <summary>The manual recommends this route, because 18.6 rejects an upgrade in place.</summary>
    [LongFact]
    public async Task An_import_upgrades_from_17_to_18()
    {
        string image = $"hapostgres/test-import-17-to-18:{ProductVersion.Text}";
        await ToolImage.Find(BackupContainer.Image(18));
        string dockerfile = $"""
            FROM {BackupContainer.Image(17)} AS source
            USER root
            RUN rm /usr/lib/postgresql/17/lib/llvmjit.so
            FROM {BackupContainer.Image(18)}
            COPY --from=source /usr/lib/postgresql/17 /usr/lib/postgresql/17
            COPY --from=source /usr/share/postgresql/17 /usr/share/postgresql/17
            COPY --from=source /usr/lib/*/libicu*.so.?? /usr/lib/*/libxml2.so.2 /usr/lib/
            ENV SOURCE_BIN=/usr/lib/postgresql/17/bin
            """;
        (int code, string output) = await ToolImage.Command(
            "bash",
            ["-c", "docker build --network none --tag $0 - <<<$1", image, dockerfile]
        );
        Assert.True(code == 0, output);

        await RunAsync("test_import.Imports.test_everything_arrives_and_returns", 18, [], image);
    }

    [LongFact]
    public async Task An_import_that_the_previous_release_started_continues()
    {
        const string Importer = "aade93c3:templates/images/patroni/importer";
        (int code, string names) = await Tool.Run("git", ["ls-tree", "--name-only", Importer]);
        Assert.SkipWhen(code != 0, "This clone lacks the commit aade93c3. Run 'git fetch --unshallow'.");
        Dictionary<string, string> files = [];
        foreach (string name in names.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            (_, files[$"/earlier/{name}"]) = await Tool.Run("git", ["show", $"{Importer}/{name}"]);
        await RunAsync("test_import_sources.EarlierRelease", 17, files);
    }

    private static async Task RunAsync(string groups, int version, Dictionary<string, string> files, string? image = null)
    {
        files["/tests/agent"] = AgentBundle.For("importer.jobs.serve");
        Add("*import*", "/tests");
        Add("initial_path*", $"/usr/share/postgresql/{version}/extension");
        (int code, string output) = await ToolImage.Run(
            image ?? BackupContainer.Image(version),
            $"base64 -d /tests/agent >/tmp/agent.zip && PYTHONPATH=/tests:/tmp/agent.zip python3 -m unittest {groups} 2>&1",
            files,
            "--init",
            "--tmpfs=/run/secrets:mode=1777"
        );
        Assert.True(code == 0, output);

        void Add(string pattern, string target)
        {
            foreach (string file in Directory.GetFiles(s_folder, pattern))
                files[$"{target}/{Path.GetFileName(file)}"] = File.ReadAllText(file);
        }
    }
}
