using System.Text;
using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>docs/getting-started.md, typed as it stands there into a new home directory.</summary>
[Trait("Category", "Cluster")]
public partial class GettingStartedTests
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(20);

    [Fact]
    public async Task Every_command_works_as_written()
    {
        ClusterTests.SkipUnlessLongWanted("packs the product and takes a swarm of its own, for up to a quarter of an hour");
        Lab lab = ExampleSwarm.NewLab();
        DirectoryInfo home = Directory.CreateTempSubdirectory("hapostgres-home-");
        Dictionary<string, string> environment = new(lab.Environment)
        {
            ["HOME"] = home.FullName,
            // Packages that are on this machine are not fetched again; the product's own come from the page's folder.
            ["NUGET_FALLBACK_PACKAGES"] =
                Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? $"{Environment.GetEnvironmentVariable("HOME")}/.nuget/packages",
            ["NUGET_PACKAGES"] = Path.Combine(home.FullName, "packages"),
            ["MSBUILDDISABLENODEREUSE"] = "1",
        };
        try
        {
            ShellResult run = await Shell.Run("bash", ["-s"], s_bound, environment, Script());

            Assert.True(run.ExitCode == 0, run.Output);
            Assert.Contains("tea", run.Output, StringComparison.Ordinal);
        }
        finally
        {
            await lab.Down();
            home.Delete(recursive: true);
        }
    }

    /// <summary>The page's files are written and its commands run, in the page's order; the first one that fails ends it.</summary>
    private static string Script()
    {
        StringBuilder script = new(
            $"""
            set -eo pipefail
            trap 'kill $(jobs -p) 2>/dev/null || true' EXIT
            mkdir ~/HAPostgres
            git -C '{Repository.Root}' ls-files -z --cached --others --exclude-standard | tar -C '{Repository.Root}' --null --files-from - --create | tar -C ~/HAPostgres --extract
            cd ~

            """
        );
        foreach (Match part in Part().Matches(File.ReadAllText(Path.Combine(Repository.Root, "docs", "getting-started.md"))))
        {
            if (part.Groups["file"].Success)
                script.Append($"cat >{part.Groups["file"].Value} <<'END OF FILE'\n{part.Groups["text"].Value}END OF FILE\n");
            foreach (Capture command in part.Groups["command"].Captures)
                script.Append($"cat <<'END OF COMMAND'\n$ {command.Value}\nEND OF COMMAND\n{command.Value}\n");
        }
        return script.ToString();
    }

    [GeneratedRegex(@"`(?<file>[\w./-]+)`:\n\n```\w+\n(?<text>.*?)```|```console\n(\$ (?<command>[^\n]*)\n)+```", RegexOptions.Singleline)]
    private static partial Regex Part();
}
