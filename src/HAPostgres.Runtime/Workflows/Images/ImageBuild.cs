using System.Diagnostics;
using System.Globalization;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>Builds images with the rendered images/build.sh, which runs the builds in parallel.</summary>
internal sealed class ImageBuild(CommandContext context, ILocalPrograms programs, ImageEngine engine, string platform)
{
    private const string Namespace = "/hapostgres/";

    private static readonly string[] s_kinds = ["etcd", "patroni", "pgbouncer", "haproxy", "metrics", "prometheus", "cli"];

    /// <summary>Whether the script produces this name. A custom image or an image of another release must never be replaced.</summary>
    public static bool Produces(ClusterTopology topology, string image) =>
        KindOf(image) is var kind
        && s_kinds.Contains(kind)
        && (HasSharedTag(topology, image) || image == NameOf(topology, kind, OwnImages.DefaultTag(topology, kind)));

    /// <summary>The last part of the repository, such as "patroni".</summary>
    public static string KindOf(string image) => image.Split('/')[^1].Split(':')[0];

    public static string Kinds(IEnumerable<string> images) => string.Join(", ", images.Select(KindOf));

    public static string NameOf(ClusterTopology topology, string kind, string tag) =>
        $"{Registry(topology)}{Namespace}{kind}:{tag}{(kind == "patroni" ? $"-pg{topology.Postgres.Version}" : "")}";

    /// <summary>Builds the images under their own names.</summary>
    public async Task RunAsync(IEnumerable<string> images, CancellationToken cancel)
    {
        // Concurrent runs of the script would each build their own copy of the shared layers.
        foreach (IGrouping<bool, string> group in images.GroupBy(i => HasSharedTag(context.Topology, i)))
            await RunAsync([.. group], group.Key ? ["--tag", SharedTag(context.Topology)] : [], cancel);
    }

    public async Task RunAsync(IReadOnlyList<string> images, string[] options, CancellationToken cancel)
    {
        string major = context.Topology.Postgres.Version.ToString(CultureInfo.InvariantCulture);
        string[] script = ["bash", context.Artifacts.File("images/build.sh"), "--registry", Registry(context.Topology), "--pg", major];
        ProcessStartInfo start = engine.Command([.. script, "--platform", platform, .. options, .. images.Select(KindOf)]);
        // The cli image is installed from the project's NuGet sources, unless this program is hapg itself.
        start.WorkingDirectory = context.Artifacts.FullPath;
        if (File.Exists(Path.Combine(AppContext.BaseDirectory, "hapg.dll")))
            start.Environment.TryAdd("HAPG_PROGRAM", AppContext.BaseDirectory);
        start.Environment.Remove("HAPG_TAG");
        Task<Observation<string[]>> build = Observation.OfAsync(() => programs.RunAsync(start, cancel), cancel);
        await new WaitProgress(context.Report, context.Clock).WatchAsync(build, () => $"building {Kinds(images)}");
        if (!(await build).IsSeen(out _, out string? reason))
            throw DeployException.Failed(
                $"Could not build {Kinds(images)} for {platform} on {engine.Name}: {reason}.",
                "Fix the cause, then run the command again. A build for another architecture requires QEMU emulation."
            );
    }

    // The cli image cannot be customized, so its name shows images.registry and images.tag.
    private static string Registry(ClusterTopology topology) =>
        topology.CliImage[..Math.Max(0, topology.CliImage.LastIndexOf(Namespace, StringComparison.Ordinal))];

    private static string SharedTag(ClusterTopology topology) => topology.CliImage.Split(':')[^1];

    private static bool HasSharedTag(ClusterTopology topology, string image) =>
        image == NameOf(topology, KindOf(image), SharedTag(topology));
}
