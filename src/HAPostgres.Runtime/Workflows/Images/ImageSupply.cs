using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>
/// Builds and distributes missing images. This is the first part of a setup or a deployment, because their jobs need an image. Images
/// that it cannot supply are left to <see cref="ImagePull"/>.
/// </summary>
internal sealed class ImageSupply(CommandContext context, ImageEngines engines, IReadOnlyDictionary<string, SwarmNode> hosts)
{
    /// <summary>The images that the result of <see cref="StepsAsync"/> distributes.</summary>
    public IReadOnlyList<string> Supplied { get; private set; } = [];

    /// <summary>The hosts of a deployment, without those that are down.</summary>
    public static async Task<IReadOnlyDictionary<string, SwarmNode>> HostsAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        IReadOnlyDictionary<string, SwarmNode> all =
            context.Options.Map.Count > 0
                ? new HostMapper(context.Topology, nodes).Map(context.Options.Map, ask: null)
                : NodeLabels.HostsOf(context.Topology, nodes);
        return all.Where(static h => h.Value.Ready).ToDictionary();
    }

    /// <param name="hosts">Null for <see cref="HostsAsync"/>.</param>
    public static async Task<IReadOnlyList<Step>> PlanAsync(
        CommandContext context,
        IReadOnlyDictionary<string, SwarmNode>? hosts,
        CancellationToken cancel
    ) =>
        context.Engines is { } engines
            ? await new ImageSupply(context, engines, hosts ?? await HostsAsync(context, cancel)).StepsAsync(cancel)
            : [];

    public static async Task RunAsync(CommandContext context, IReadOnlyDictionary<string, SwarmNode> hosts, CancellationToken cancel) =>
        await new WorkflowRunner(context).RunUnrecordedAsync(await PlanAsync(context, hosts, cancel), "Distribute these images?", cancel);

    /// <returns>False unless the registry answers that it lacks the image, so that a push never replaces an image.</returns>
    public static async Task<bool> RegistryLacksAsync(CommandContext context, string image, CancellationToken cancel) =>
        await context.Swarm.DigestOfAsync(image, cancel) is Observation<string>.NotSeen { Rejected: true, Reason: var reason }
        && (
            Array.Exists(["manifest unknown", "name unknown", "not found"], w => reason.Contains(w, StringComparison.OrdinalIgnoreCase))
            // Docker Hub denies access to a repository that does not exist. A user who cannot read a repository cannot push to it.
            || (OwnImages.IsOnHub(image) && reason.Contains("requested access to the resource is denied", StringComparison.Ordinal))
        );

    public async Task<IReadOnlyList<Step>> StepsAsync(CancellationToken cancel)
    {
        ILookup<string?, string?> running = RunningImages(await context.Swarm.StackTasksAsync(context.Topology.Name, cancel));
        // A member is deployed even if it is stopped or its host is drained.
        var members = MemberServices.Of(context.Topology, await context.Swarm.ServicesAsync(context.Topology.Name, cancel));
        ImageConsistency.CheckNodes([.. hosts.Values], n =>
            running.Contains(n.Id) || members.Any(m => NodeLabels.IsHost(context.Topology, m.Host, n))
        );
        List<string> candidates = await CandidatesAsync(running, cancel);
        if (candidates.Count == 0)
            return [];
        HostImages[] found = await HostImages.ReadAsync(context, engines, hosts, candidates, cancel);
        ImageCheck.CheckPlatforms(found.SelectMany(static h => h.Stored.Select(i => (h.Node, i.Key, i.Value.Platform))));
        // Other clusters on these hosts may use the same names.
        ILookup<string?, string?> used = RunningImages(await context.Swarm.Api.Tasks.ListAsync(new TasksListParameters(), cancel));
        foreach (string image in candidates)
            found = await ImageConsistency.ReconcileAsync(found, image, (h, name) => used[h.Node.Id].Contains(name), cancel);
        string[] missing = [.. found.SelectMany(static h => h.Missing).Distinct()];
        if (missing.Length == 0)
            return [];
        string platform = ImageConsistency.PlatformOf(hosts.Values);
        Dictionary<string, ImageEngine> sources = [];
        foreach (string image in missing)
        {
            HostImages? holder = found
                .Where(h => h.Stored.ContainsKey(image) || (h.Present.Contains(image) && !h.Access.IsSeen(out _, out _)))
                .MaxBy(h => (OwnImages.IsLocal(image) && running[h.Node.Id].Contains(image), h.Stored.ContainsKey(image)));
            if (holder is not null)
                sources[image] = holder.Engine();
        }
        List<Step> steps = [];
        ImageTransfer transfer = new(context, sources);
        string[] nowhere = [.. missing.Except(found.SelectMany(static h => h.Present))];
        if (nowhere.Length > 0 || !missing.All(OwnImages.IsLocal))
        {
            ImageEngine builder = context.Topology.IsDevelopment ? found.Single().Engine() : await engines.BuilderAsync(cancel);
            string[] built =
            [
                .. (await builder.FindAsync(nowhere, cancel)).Where(i => i.Value.Platform == platform).Select(static i => i.Key),
            ];
            string[] toBuild = [.. nowhere.Except(built).Where(i => ImageBuild.Produces(context.Topology, i))];
            foreach (string image in built.Concat(toBuild))
                sources[image] = builder;
            if (toBuild.Length > 0)
                steps.Add(Build(toBuild, builder, platform));
            steps.AddRange(sources.Keys.Where(static i => !OwnImages.IsLocal(i)).Select(i => transfer.Push(i, builder)));
        }
        (ImageEngine, string)[] copies =
        [
            .. found.SelectMany(h =>
                h.Missing.Where(i => OwnImages.IsLocal(i) && sources.TryGetValue(i, out ImageEngine? source) && source != h.Engine())
                    .Select(i => (h.Engine(), i))
            ),
        ];
        if (copies.Length > 0)
            steps.Add(transfer.Copy(copies));
        Supplied = steps.Count > 0 ? [.. sources.Keys] : [];
        return steps;
    }

    /// <summary>By node ID.</summary>
    private static ILookup<string?, string?> RunningImages(IEnumerable<TaskResponse> tasks) =>
        tasks
            .Where(static t => t.Status?.State == TaskState.Running)
            .ToLookup(static t => (string?)t.NodeID, static t => t.Spec?.ContainerSpec?.Image?.Split('@')[0]);

    private Step Build(string[] images, ImageEngine builder, string platform)
    {
        ImageBuild build = new(context, engines.Programs, builder, platform);
        return new("build-images", "images", "build images", Effect.Nothing, c => build.RunAsync(images, cached: true, c))
        {
            Reason = $"{ImageBuild.Kinds(images)} for {platform} on {builder.Name}",
        };
    }

    /// <summary>The images that may be missing and could be supplied. This asks only the manager.</summary>
    private async Task<List<string>> CandidatesAsync(ILookup<string?, string?> running, CancellationToken cancel)
    {
        string[] images =
        [
            .. hosts.SelectMany(h => HostNeeds.Images(context.Topology, h.Key).Where(i => !running[h.Value.Id].Contains(i))).Distinct(),
        ];
        bool[] chosen = await Task.WhenAll(images.Select(i => IsCandidateAsync(i, cancel)));
        return [.. images.Where((_, index) => chosen[index])];
    }

    private async Task<bool> IsCandidateAsync(string image, CancellationToken cancel)
    {
        if (!OwnImages.IsLocal(image))
            return ImageBuild.Produces(context.Topology, ImageRevisions.Original(image))
                && await RegistryLacksAsync(context, image, cancel);
        if (engines.UsesSsh || hosts.Values.Any(n => n.Id != context.Swarm.NodeId))
            return engines.UsesSsh;
        // The manager is the only host, so no SSH is needed.
        try
        {
            await context.Swarm.Api.Images.InspectImageAsync(image, cancel);
            return false;
        }
        catch (DockerImageNotFoundException)
        {
            return true;
        }
    }
}
