using Xunit;

namespace HAPostgres.Cluster.Dev;

[Collection(typeof(Workstation))]
public sealed class QuickStartTests(Workstation machine)
{
    private string? _application;

    [LongFact]
    public async Task Every_command_works_without_root_and_leaves_nothing_behind()
    {
        ClusterTests.SkipUnlessWanted();
        await machine.Reset();
        string before = await machine.Inventory(),
            output = "";

        foreach (
            string line in File.ReadLines(Path.Combine(Repository.Root, "docs", "getting-started.md")).Where(static l => l.StartsWith('$'))
        )
            output += await Run(line[2..]);

        Assert.StartsWith("inactive\n", before, StringComparison.Ordinal);
        Assert.Equal(before, await machine.Inventory());
        Assert.Contains("SHOW server_version returned 17", output, StringComparison.Ordinal);
        Assert.Matches(@"(?s)before: (\S+) is the leader.*killed the container of \1.*writes succeed.*1 run passed", output);
        Assert.Contains("1 | tea", output, StringComparison.Ordinal);
        Assert.Contains("Total: 1, Errors: 0, Failed: 0, Skipped: 0", output, StringComparison.Ordinal);
        TestContext.Current.TestOutputHelper?.WriteLine(output);
    }

    /// <summary>Adds the waits and the checks that the page leaves to its reader.</summary>
    private async Task<string> Run(string command)
    {
        switch (command.Split(' '))
        {
            case ["hapg", "dev", "up", ..]:
                return await Up(command);
            case ["hapg", "dev", "psql", ..]:
                return await machine.Succeed($"ln -sf $(command -v docker) ~/.dotnet/tools; PATH=~/.dotnet/tools; {command}");
            case ["hapg", "dev", "down", ..]:
                Assert.Equal(9, (await machine.Run("hapg dev down --manifest deploy --yes")).ExitCode);
                return await machine.Succeed(command);
            case ["dotnet", "run", .., "&"]:
                await machine.Build("shop/tests");
                _application = command.Replace("&", "--no-build >application.log 2>&1 &", StringComparison.Ordinal);
                return "";
            case ["curl", ..]:
                return await machine.Succeed(
                    $"""
                    set -m
                    {_application}
                    trap 'cat application.log; kill %1; wait' EXIT
                    until grep --quiet --no-messages 'Now listening' application.log; do kill -0 $!; sleep 0.2; done
                    {command} --fail
                    """
                );
            case ["kill", ..]:
                // The application ended with the script that used it.
                return "";
            case ["dotnet", "run", ..]:
                return await machine.Succeed($"{command} --no-build -- -noColor");
            default:
                return await machine.Succeed(command);
        }
    }

    private async Task<string> Up(string command)
    {
        string output = await machine.Succeed($"ROLE_SHOP_PASSWORD=production HAPOSTGRES_SECRETS=~/production {command}");

        string password = (await machine.Succeed("cut -d: -f5 .config/hapostgres/.dev/*/pgpass")).Trim();
        Assert.Equal(32, password.Length);
        Assert.DoesNotContain(password, output, StringComparison.Ordinal);
        Assert.False(Path.Exists($"{machine.Home}/production"));
        Assert.Equal("127.0.0.1\n", await machine.Succeed("ss -Hltn | awk '{ print $4 }' | cut -d: -f1 | sort -u"));
        return output;
    }
}
