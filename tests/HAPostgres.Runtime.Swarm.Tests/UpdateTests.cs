using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A clone from which an earlier release deployed the example is updated as docs/updating.md says.</summary>
public sealed class UpdateTests : IAsyncDisposable
{
    private const string Release = "711f517";

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(20);

    private static readonly string[] s_images = ["etcd", "patroni", "pgbouncer", "haproxy"];

    private readonly ExampleSwarm _swarm = new();

    private readonly DirectoryInfo _clone = Directory.CreateTempSubdirectory("hapostgres-clone-");

    [LongFact]
    public async Task A_cluster_of_the_first_release_is_updated_under_writes()
    {
        ClusterTests.SkipUnlessWanted();
        await SkipUnlessInHistory(Release);
        ExampleSwarm.ForgetSecrets();
        await _swarm.Lab.Up(3, _swarm.Images);
        (await Script($"git archive {Release} | tar -x -C \"$clone\"")).Succeeded();
        await Task.WhenAll(LoadImagesNamedByVersion(), Build());
        (await Deploy("up", "--yes")).Succeeded();

        await Update();
        // That release lacks certificates and passwords, which only setup creates.
        (await Deploy("setup", "--yes")).Succeeded();
        LabCluster cluster = new(_swarm.Lab, _swarm.Topology);
        await using MeasuringWriter writer = await MeasuringWriter.Start(cluster.ConnectionString(cluster.Topology.PgBouncer.Port));
        ShellResult plan = await Deploy("plan");
        Assert.Contains(_swarm.Topology.Patroni.Image, plan.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("could not be", plan.Output, StringComparison.Ordinal);
        (await Deploy("deploy", "--yes")).Succeeded();
        await writer.WaitForRows(20, s_bound);
        await writer.Stop();

        Assert.Empty(await writer.LostRows(cluster.ConnectionString(cluster.Topology.HAProxy.PrimaryPort)));
        (await Deploy("verify")).Succeeded();
    }

    private static async Task SkipUnlessInHistory(string commit) =>
        Assert.SkipUnless(
            (await Shell.Run("git", ["cat-file", "-e", commit], s_bound)).ExitCode == 0,
            $"this clone is without the commit {commit}: git fetch --unshallow"
        );

    public async ValueTask DisposeAsync()
    {
        if (LongTests.Wanted)
            await _swarm.Lab.Down();
        _clone.Delete(recursive: true);
    }

    /// <summary>Under a tag of their own where images are built; today's have the released one there.</summary>
    private async Task LoadImagesNamedByVersion()
    {
        (await Script($"\"$clone/templates/images/build.sh\" --tag released {string.Join(' ', s_images)}")).Succeeded();
        string[] images = [.. s_images.Select(static n => $"hapostgres/{n}:released{(n == "patroni" ? "-pg17" : "")}")];
        await _swarm.Lab.Load(images);
        foreach (string host in _swarm.Topology.Hosts.Select(static h => h.Name))
        {
            foreach (string image in images)
                (await _swarm.Lab.Docker(host, "tag", image, image.Replace(":released", ":0.1.0", StringComparison.Ordinal))).Succeeded();
        }
    }

    /// <summary>The product's files are replaced; the manifest, and what the release wrote beside them, stay.</summary>
    private async Task Update()
    {
        (
            await Script(
                """
                cp "$clone"/cluster.hapg*.json "$clone/artifacts"
                (cd "$clone" && rm -rf build docs src templates tests tools)
                git ls-files -z --cached --others --exclude-standard | tar --null --files-from - --create | tar -C "$clone" --extract
                mv "$clone"/artifacts/cluster.hapg*.json "$clone"
                """
            )
        ).Succeeded();
        await Build();
    }

    // An earlier release's generator loads what the compiler's server has of another clone. New rules are warnings, which are errors only
    // here.
    private async Task Build()
    {
        const string Options = "-p:HAPostgresEnvironment=lab -p:UseSharedCompilation=false -p:TreatWarningsAsErrors=false";
        (await Script($"dotnet build \"$clone/src/Deploy\" {Options} -p:RunAnalyzers=false")).Succeeded();
    }

    private Task<ShellResult> Deploy(params string[] arguments) =>
        Script(
            $"cd \"$clone\"\ndotnet --roll-forward Major src/Deploy/bin/Debug/net*/Deploy.dll {string.Join(' ', arguments)}",
            ExampleSwarm.Environment(_swarm.Lab.EngineOf("node1"))
        );

    private Task<ShellResult> Script(string text, Dictionary<string, string>? environment = null) =>
        Shell.Run(
            "bash",
            ["-s"],
            s_bound,
            new Dictionary<string, string>(environment ?? []) { ["clone"] = _clone.FullName, ["MSBUILDDISABLENODEREUSE"] = "1" },
            $"set -euo pipefail\n{text}\n"
        );
}
