using HAPostgres.Artifacts.Writing;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Images.Tests;

public sealed class ImageBuildTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hapostgres-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [LongFact]
    public async Task The_runtime_builds_working_images_under_the_compilers_names()
    {
        await ToolImage.Find($"hapostgres/etcd:{ProductVersion.Text}");
        Environment.SetEnvironmentVariable("HAPG_PROGRAM", Path.Combine(Example.Root, "src/HAPostgres.Cli/bin/Debug/net11.0"));
        ClusterTopology topology = Example.Compile("""{ "name": "orders", "hosts": ["a"], "images": { "registry": "docker.io/test" } }""");
        ArtifactWriter.Write(_folder, ArtifactRenderer.Render(topology));
        using SwarmClient swarm = SwarmClient.Open((await ToolImage.Command("printenv", ["DOCKER_HOST"])).Output.Trim());
        using CommandContext context = new(
            topology,
            new(_folder),
            SecretsDirectory.OfOther($"{_folder}-secrets", "orders", _folder),
            swarm,
            new Reporter(new Progress<ProgressLine>()),
            new RunOptions()
        );
        ImageEngine engine = await new ImageEngines(new LocalPrograms(), swarm.Endpoint, null).BuilderAsync(Cancel);
        string platform = (await engine.DockerAsync(["version", "--format", "linux/{{.Server.Arch}}"], Cancel))[0];
        string[] images = [topology.HAProxy.Image, topology.CliImage];

        await new ImageBuild(context, new LocalPrograms(), engine, platform).RunAsync(images, cached: true, Cancel);

        try
        {
            Assert.Equal(images, (await engine.FindAsync(images, Cancel)).Keys);
            Assert.Contains(await engine.PackagesAsync(images[0], platform, pull: false, Cancel), static p =>
                p.StartsWith("haproxy\t", StringComparison.Ordinal)
            );
            Assert.Matches("^HAPostgres", (await engine.DockerAsync(["run", "--rm", "--network=none", images[1], "--version"], Cancel))[0]);
        }
        finally
        {
            await engine.DockerAsync(["image", "rm", "--no-prune", .. images], Cancel);
        }
    }
}
