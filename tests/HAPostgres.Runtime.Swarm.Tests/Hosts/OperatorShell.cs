using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres.Cluster.Hosts;

/// <summary>Runs scripts with the qualification's manifest and shell functions, on hosts that the test has prepared itself.</summary>
internal sealed class OperatorShell : IAsyncDisposable
{
    private static readonly string s_sources = Path.Combine(Repository.Root, "tests", "HAPostgres.Qualification");

    public OperatorShell()
    {
        ClusterTests.SkipUnlessWanted();
        ExampleSwarm.ForgetSecrets();
        Work = Directory.CreateTempSubdirectory("hapostgres-hosts-").FullName;
        Variables = new(ExampleSwarm.Environment(Lab.EngineOf("node1")))
        {
            ["program"] = Path.Combine(Repository.Root, "src/HAPostgres.Cli/bin/Debug/net11.0/hapg.dll"),
            ["work"] = Work,
            ["artifacts"] = $"{Work}/orders",
            ["PATH"] = $"{Work}:{Environment.GetEnvironmentVariable("PATH")}",
        };
    }

    public Lab Lab { get; } = ExampleSwarm.NewLab();

    public string Work { get; }

    public Dictionary<string, string> Variables { get; }

    public JsonObject Manifest { get; } = JsonNode.Parse(File.ReadAllText(Path.Combine(s_sources, "orders.json")))!.AsObject();

    public ClusterTopology Topology => ManifestCompiler.Compile(new("cluster.hapg.json", $"{Manifest}")).Topology!;

    public async Task Render()
    {
        await File.WriteAllTextAsync($"{Work}/cluster.hapg.json", $"{Manifest}");
        await Bash("dotnet $program build --manifest $work/cluster.hapg.json --output $work");
    }

    public async Task Boot(int hosts = 3)
    {
        await Render();
        await Lab.Up(hosts, [.. Runtime.Hosts.HostNeeds.Images(Topology, "node3")]);
    }

    /// <summary>The script must succeed, and its output must match each pattern.</summary>
    public async Task<string> Bash(string script, params string[] patterns)
    {
        var clock = Stopwatch.StartNew();
        string[] arguments = ["-c", $"source '{s_sources}/functions.sh'\nexec 2>&1\n{script}"];
        ShellResult result = await Shell.Run("bash", arguments, TimeSpan.FromMinutes(40), Variables.Concat(Lab.Environment).ToDictionary());
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {script}\n{result.Output}({clock.Elapsed.TotalSeconds:0} s)");
        result.Succeeded();
        Assert.All(patterns, pattern => Assert.Matches(pattern, result.Output));
        return result.Output;
    }

    public async ValueTask DisposeAsync()
    {
        await Bash("tests/lab/vm.sh $work kill; tests/lab/buildkit.sh $work down; tests/lab/lab.sh down; rm -rf --one-file-system $work");
        ExampleSwarm.ForgetSecrets();
    }
}
