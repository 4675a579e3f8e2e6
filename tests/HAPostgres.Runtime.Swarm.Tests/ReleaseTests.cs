using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Builds a release of the last commit in a clone without tags, and uses it from an empty project.</summary>
public sealed class ReleaseTests : IAsyncDisposable
{
    private readonly Lab _lab = ExampleSwarm.NewLab();

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hapostgres-release-");

    [LongFact]
    public async Task The_packages_and_images_of_a_release_deploy_a_cluster()
    {
        ClusterTests.SkipUnlessWanted();
        await Bash($"git clone --quiet --no-tags '{Repository.Root}' clone");
        await Bash("RunAnalyzers=false clone/build/release.sh 17 && mv clone/artifacts/release .");
        string release = Path.Combine(_folder.FullName, "release");
        string[] images = File.ReadAllLines(Path.Combine(release, "images.txt"));
        Assert.Equal(["cli", "etcd", "haproxy", "metrics", "patroni", "pgbouncer", "prometheus"], images.Select(NameOf).Order());
        Assert.All(images, image =>
        {
            string sbom = Assert.Single(Directory.GetFiles(Path.Combine(release, "sbom"), $"{NameOf(image)}-*.cdx.json"));
            Assert.NotEmpty(JsonNode.Parse(File.ReadAllText(sbom))!["components"]!.AsArray());
        });
        await _lab.Up(3, images);

        string output = await Bash(
            $$"""
            rm -rf clone
            export NUGET_FALLBACK_PACKAGES='{{UserPackages.Cache}}' NUGET_PACKAGES=$PWD/cache
            export DOCKER_HOST={{_lab.EngineOf("node1")}} HAPOSTGRES_SECRETS=$PWD/secrets
            dotnet new console --output Acme
            cd Acme
            printf '<configuration><packageSources><add key="release" value="%s" /></packageSources></configuration>' \
              ../release/packages >nuget.config
            dotnet add package HAPostgres
            dotnet add package HAPostgres.Build
            echo 'return await HAPostgres.Runtime.DeployProgram.RunAsync(Acme.Orders.Topology, args);' >Program.cs
            cat >cluster.hapg.json <<'END'
            {
              "name": "orders",
              "hosts": ["node1", "node2", "node3"],
              "haproxy": { "maxConnections": 2000 }, // The lab's hosts have a low limit on open files.
              "backup": { "repositories": [{ "host": "node3" }] }
            }
            END
            dotnet run -- up --yes
            for command in verify plan; do dotnet run --no-build -- $command; done
            """
        );

        Assert.DoesNotContain("build images", output, StringComparison.Ordinal);
        Assert.Single(await _lab.Containers("node2", "orders_patroni-node2"));
    }

    public async ValueTask DisposeAsync()
    {
        if (ClusterTests.Wanted)
            await _lab.Down();
        _folder.Delete(recursive: true);
    }

    private static string NameOf(string image) => image.Split('/')[^1].Split(':')[0];

    private async Task<string> Bash(string script) =>
        (
            await Shell.Run(
                "bash",
                ["-ec", $"cd '{_folder.FullName}'\n{script}"],
                TimeSpan.FromMinutes(25),
                new Dictionary<string, string> { ["MSBUILDDISABLENODEREUSE"] = "1" }
            )
        )
            .Succeeded()
            .Output;
}
