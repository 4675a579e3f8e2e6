using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>Builds images concurrently from the rendered images directory.</summary>
internal sealed class ImageBuild(CommandContext context, ILocalPrograms programs, ImageEngine engine, string platform)
{
    private const string Cli = "cli";

    /// <summary>The last stage that the Dockerfiles have in common.</summary>
    private const string SharedStage = "with-perl";

    private string[] _builderOptions = [];

    private string Sources => context.Artifacts.File("images");

    /// <summary>Whether a build produces this name. A custom image or an image of another release must never be replaced.</summary>
    public static bool Produces(ClusterTopology topology, string image) =>
        KindOf(image) is var kind
        && !OwnImages.IsUnqualified(image)
        && (kind == Cli || OwnImages.HashedKinds.Contains(kind))
        && (
            image == NameOf(topology, kind, topology.CliImage.Split(':')[^1])
            || (kind != Cli && image == NameOf(topology, kind, OwnImages.DefaultTag(topology, kind)))
        );

    /// <summary>The last part of the repository, such as "patroni".</summary>
    public static string KindOf(string image) => OwnImages.RepositoryOf(image).Split('/')[^1];

    public static string Kinds(IEnumerable<string> images) => string.Join(", ", images.Select(KindOf));

    public static string NameOf(ClusterTopology topology, string kind, string tag) =>
        $"{Prefix(topology)}{kind}:{tag}{(kind == "patroni" ? $"-pg{topology.Postgres.Version}" : "")}";

    /// <param name="cached">False to install the current packages.</param>
    public async Task RunAsync(IReadOnlyList<string> images, bool cached, CancellationToken cancel)
    {
        Task builds = BuildAllAsync();
        await new WaitProgress(context.Report, context.Clock).WatchAsync(builds, () => $"building {Kinds(images)}");
        await builds;

        async Task BuildAllAsync()
        {
            await ExplainAsync(images, () => PrepareAsync(images, cached, cancel));
            await Task.WhenAll(images.Select(image => ExplainAsync([image], () => BuildAsync(image, cached, cancel))));
        }
    }

    // The cli image cannot be customized, so its name shows images.registry and images.tag.
    private static string Prefix(ClusterTopology topology) =>
        topology.CliImage[..Math.Max(0, topology.CliImage.LastIndexOf($"{Cli}:", StringComparison.Ordinal))];

    private async Task PrepareAsync(IReadOnlyList<string> images, bool cached, CancellationToken cancel)
    {
        // Without --load, another builder than the engine's own keeps the image in its cache. The classic builder rejects the option.
        if ((await engine.DockerAsync(["build", "--help"], cancel)).Any(static l => l.StartsWith("--load", StringComparison.Ordinal)))
            _builderOptions = ["--load", "--progress=plain"];

        // Docker's classic builder does not replace a local base image of another platform. Every version downloads Patroni with trixie.
        string[] bases =
        [
            .. images.Select(i => $"debian:{OwnImages.SuiteOf(context.Topology, KindOf(i))}-slim").Union(["debian:trixie-slim"]),
        ];
        Dictionary<string, StoredImage> stored = await engine.FindAsync(bases, cancel);
        foreach (string image in bases.Where(b => stored.GetValueOrDefault(b)?.Platform != platform))
            await engine.DockerAsync(["pull", "--quiet", "--platform", platform, image], cancel);

        // Concurrent builds share a layer only if it is cached before they start.
        if (cached && images.Count > 1)
            await DockerBuildAsync("metrics", ["--target", SharedStage, Sources], cancel);
    }

    private async Task BuildAsync(string image, bool cached, CancellationToken cancel)
    {
        string kind = KindOf(image);
        using CliContext? cli = kind == Cli ? new(programs, Sources) : null;
        string directory = cli is null ? Sources : await cli.StageAsync(CliContext.LocalProgram, platform, cancel);
        string[] major = kind == "patroni" ? ["--build-arg", $"PG_MAJOR={context.Topology.Postgres.Version}"] : [];
        await DockerBuildAsync(kind, [cached ? "--no-cache=false" : "--no-cache", .. major, "--tag", image, directory], cancel);
    }

    private Task<string[]> DockerBuildAsync(string kind, string[] arguments, CancellationToken cancel)
    {
        // On the host's network, a build also works without a bridge or behind a VPN.
        string network = Environment.GetEnvironmentVariable("HAPG_BUILD_NETWORK") is { Length: > 0 } configured ? configured : "host";
        string[] options = ["--platform", platform, "--network", network, "--file", Dockerfile(kind), .. _builderOptions];
        return engine.DockerAsync(
            ["build", .. options, "--build-arg", $"DEBIAN={OwnImages.SuiteOf(context.Topology, kind)}", .. arguments],
            cancel
        );
    }

    private string Dockerfile(string kind) => Path.Combine(Sources, kind, "Dockerfile");

    private async Task ExplainAsync(IEnumerable<string> images, Func<Task> build)
    {
        try
        {
            await build();
        }
        catch (Exception e) when (e is DeployException || EngineFailure.IsFile(e))
        {
            BuildLog? log = e is DeployException { Output: [_, ..] output } ? new(output) : null;
            string cause = log?.FailedStep() ?? Observation.Reason(e),
                remedy = cause.Contains("exec format error", StringComparison.Ordinal)
                    ? $"Install qemu-user-static on the host of that engine, or set DOCKER_HOST to a {platform} engine."
                    : "Fix the cause, then run the command again.";
            throw DeployException.Failed(
                $"Could not build {Kinds(images)} for {platform} on {engine.Name}: {cause}. {log?.Save()}".TrimEnd(),
                remedy
            );
        }
    }
}
