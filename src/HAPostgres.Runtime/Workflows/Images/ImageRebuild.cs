using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>Rebuilds the images with the current packages, and makes the context use a revision of each image that changed.</summary>
internal sealed class ImageRebuild(CommandContext context, ImageEngines engines, ImageEngine builder, string platform)
{
    private readonly List<string> _failed = [];

    /// <returns>The step that was executed or, in a dry run, planned, and the kinds of the images whose builds failed.</returns>
    public static async Task<(Step Step, List<string> Failed)> RunAsync(CommandContext context, CancellationToken cancel)
    {
        ImageEngines engines = context.Engines!;
        IReadOnlyDictionary<string, SwarmNode> hosts = await ImageSupply.HostsAsync(context, cancel);
        string[] own = [.. ImagesOf(context.Compiled).Where(i => ImageBuild.Produces(context.Compiled, i))];
        foreach (string other in ImagesOf(context.Compiled).Except(own))
            context.Report.Warn("images", $"{other} is not an image of this release, so it is not rebuilt");
        string[] images = [.. ImagesOf(context.Topology).Where(i => own.Contains(ImageRevisions.Original(i)))];
        if (images.Length == 0)
            throw DeployException.PreconditionMissing(
                "No available host uses an image that this release can rebuild.",
                "Build each custom image with a new tag, set it in the manifest, and run 'deploy'."
            );
        string platform = ImageConsistency.PlatformOf(hosts.Values);
        HostImages[] found = images.Any(OwnImages.IsLocal) ? await HostImages.ReadAsync(context, engines, hosts, images, cancel) : [];
        // An unreachable host fails before the build, which takes minutes.
        foreach (HostImages host in found)
            host.Engine();
        ImageEngine builder = await engines.BuilderAsync(cancel);
        ImageRebuild rebuild = new(context, engines, builder, platform);
        Step step = new("rebuild-images", "images", "rebuild images", Effect.Nothing, c => rebuild.RebuildAsync(images, found, c))
        {
            Reason = $"{ImageBuild.Kinds(images)} for {platform} on {builder.Name}",
        };
        // A rebuild changes no service, so a user at a terminal confirms only the plan that follows it.
        await new WorkflowRunner(context).RunUnrecordedAsync([step], context.Report.Interactive ? null : "Rebuild these images?", cancel);
        return (step, rebuild._failed);

        IEnumerable<string> ImagesOf(ClusterTopology topology) => hosts.Keys.SelectMany(h => HostNeeds.Images(topology, h)).Distinct();
    }

    private async Task RebuildAsync(string[] images, HostImages[] hosts, CancellationToken cancel)
    {
        string tag = $"rebuild-{context.RunId}";
        string[] fresh = [.. images.Select(i => ImageBuild.NameOf(context.Topology, ImageBuild.KindOf(i), tag))];
        try
        {
            ImageBuild build = new(context, engines.Programs, builder, platform);
            Task[] builds = [.. fresh.Select(i => build.RunAsync([i], cached: false, cancel))];
            await Wait.CompletionAsync(Task.WhenAll(builds));
            string[] chosen = [.. images];
            for (int i = 0; i < images.Length; i++)
            {
                // One failed build must not block the security updates of the other images.
                if (builds[i].Exception?.InnerException is DeployException failure && builds.Any(static b => b.IsCompletedSuccessfully))
                {
                    context.Report.Warn(ImageBuild.KindOf(images[i]), $"not updated. {failure.Message}");
                    _failed.Add(ImageBuild.KindOf(images[i]));
                    continue;
                }
                await builds[i];
                chosen[i] = await ChooseAsync(images[i], fresh[i], hosts, cancel);
            }
            context.UseRevisions(chosen);
        }
        finally
        {
            await Cleanup.TryAsync(context.Report, $"images with the tag {tag} remain on {builder.Name}", () =>
                builder.DockerAsync(["image", "rm", "--force", .. fresh], CancellationToken.None)
            );
        }
    }

    /// <returns>The current image if every copy of it has the rebuilt image's packages, and otherwise a revision.</returns>
    private async Task<string> ChooseAsync(string current, string rebuilt, HostImages[] hosts, CancellationToken cancel)
    {
        string kind = ImageBuild.KindOf(current);
        string[] after = await builder.PackagesAsync(rebuilt, platform, pull: false, cancel);
        string[][] before = await CurrentPackagesAsync(current, hosts, cancel);
        string[] changes = [.. before.SelectMany(b => Changes(b, after)).Distinct()];
        if (before.Length > 0 && changes.Length == 0)
        {
            context.Report.Line(kind, "no package changed");
            return current;
        }
        foreach (string change in changes.DefaultIfEmpty("there is no previous image to compare with"))
            context.Report.Line(kind, change);
        string revision = ImageRevisions.NameOf(current, after);
        await builder.DockerAsync(["tag", rebuilt, revision], cancel);
        return revision;
    }

    /// <returns>The package list of each distinct build that has this name.</returns>
    private async Task<string[][]> CurrentPackagesAsync(string image, HostImages[] hosts, CancellationToken cancel)
    {
        if (!OwnImages.IsLocal(image))
            return await ImageSupply.RegistryLacksAsync(context, image, cancel)
                ? []
                : [await builder.PackagesAsync(image, platform, pull: true, cancel)];
        return await Task.WhenAll(
            hosts
                .Where(h => h.Stored.ContainsKey(image))
                .DistinctBy(h => h.Stored[image])
                .Select(h => h.Engine().PackagesAsync(image, platform, pull: false, cancel))
        );
    }

    private static IEnumerable<string> Changes(string[] before, string[] after)
    {
        Dictionary<string, string> old = Versions(before.Except(after)),
            now = Versions(after.Except(before));
        return old
            .Keys.Union(now.Keys)
            .Select(p => $"{p} {old.GetValueOrDefault(p, "(not installed)")} -> {now.GetValueOrDefault(p, "(removed)")}");

        static Dictionary<string, string> Versions(IEnumerable<string> lines) =>
            lines.Select(static l => l.Split('\t')).ToDictionary(static p => p[0], static p => p[1]);
    }
}
