using Docker.DotNet.Models;
using HAPostgres.Parameters;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>
/// The images of an update: a member that is stopped for one which never comes, or cannot run, is down until somebody looks.
/// </summary>
internal static class NewImages
{
    /// <param name="rollback">The images of a rollback have run before and are not checked.</param>
    public static IEnumerable<Step> Steps(CommandContext context, Plan plan, bool rollback)
    {
        if (!Changes(plan).Any())
            yield break;
        yield return new("pull", "images", "pull missing images", Effect.Nothing, c => BringAsync(context, c)) { SpanName = "images" };
        if (!rollback)
            yield return new("check", "images", "check images", Effect.Nothing, c => CheckAsync(context, plan, c));
    }

    /// <summary>Adds notes on the hosts that lack an image and on the versions that change.</summary>
    public static async Task<Plan> DescribeAsync(CommandContext context, Plan plan, CancellationToken cancel)
    {
        if (!Changes(plan).Any())
            return plan;
        if (!(await Observation.OfAsync(() => ProbeAsync(context, cancel), cancel)).IsSeen(out var hosts, out string? reason))
            return plan with { Unseen = [.. plan.Unseen, $"the images on the hosts: {reason}"] };
        IEnumerable<string> pulls = hosts.SelectMany(static h =>
            h.State.MissingImages.Select(image => ImagePull.Describe(image, h.Node.Hostname))
        );
        return plan with { Notes = [.. plan.Notes, .. pulls, .. await UpdatesAsync(context, plan, hosts, cancel)] };
    }

    private static IEnumerable<Change> Changes(Plan plan) => plan.Changes.Where(static c => c is { IsImage: true, To: not null });

    /// <summary>Those that a manifest can name and that services get, each with one that they have now.</summary>
    private static IEnumerable<(ServiceKind Kind, string Image, string? Running)> Of(ClusterTopology topology, Plan plan) =>
        from named in ImageContents.Named(topology)
        let change = Changes(plan).FirstOrDefault(c => ServiceKinds.Of(topology, c.Name) == named.Kind && c.To == named.Image)
        where change is not null
        select (named.Kind, named.Image, change.From);

    /// <exception cref="DeployException">One lacks what the stack needs.</exception>
    private static async Task CheckAsync(CommandContext context, Plan plan, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        HashSet<(ServiceKind Kind, string Image)> images = [.. Of(topology, plan).Select(static i => (i.Kind, i.Image))];
        // New poolers also need the module in a custom Patroni image that does not change.
        if (PoolingModule.IsNeeded(topology) && images.Any(static i => i.Kind == ServiceKind.Pooler))
            images.Add((ServiceKind.Patroni, topology.Patroni.Image));
        await ImageContents.CheckAsync(context, images, NodeLabels.HostsOf(topology, await context.Swarm.NodesAsync(cancel)), cancel);
    }

    /// <summary>For each the versions that run and those that will. No host pulls an image for it.</summary>
    private static async Task<IReadOnlyList<string>> UpdatesAsync(
        CommandContext context,
        Plan plan,
        IReadOnlyList<(SwarmNode Node, HostState State)> probed,
        CancellationToken cancel
    )
    {
        IReadOnlyDictionary<string, SwarmNode> hosts = NodeLabels.HostsOf(context.Topology, await context.Swarm.NodesAsync(cancel));
        IReadOnlyList<TaskResponse> tasks = await context.Swarm.StackTasksAsync(context.Topology.Name, cancel);
        return await Task.WhenAll(Of(context.Topology, plan).Select(i => DescribeAsync(i.Kind, i.Image, i.Running)));

        async Task<string> DescribeAsync(ServiceKind kind, string image, string? running)
        {
            var having = hosts.Where(h => !probed.Any(m => m.Node.Id == h.Value.Id && m.State.MissingImages.Contains(image)));
            var next = await ImageContents.ReadAsync(context, kind, image, ImageContents.NodeFor(context.Topology, image, having), cancel);
            if (!next.IsSeen(out ImageContents? coming, out string? reason))
                return $"could not read the component versions of {image}: {reason}";
            if (coming.Lacks.Count > 0)
                return $"'deploy' will reject {image}: it is missing {string.Join(", ", coming.Lacks)}";
            TaskResponse? task = tasks.FirstOrDefault(t =>
                t is { Status.State: TaskState.Running, DesiredState: TaskState.Running }
                && t.Spec?.ContainerSpec?.Image?.Split('@')[0] == running?.Split('@')[0]
            );
            var now = await ImageContents.ReadAsync(context, kind, task?.Spec?.ContainerSpec?.Image ?? "", task?.NodeID, cancel);
            return now.IsSeen(out ImageContents? there, out reason)
                ? $"{image} contains {string.Join(", ", coming.Versions.Select(v => Update(v, there)))}"
                : $"{image} contains {string.Join(", ", coming.Versions.Select(static v => $"{v.Program} {v.Version}"))}. Could not read "
                    + $"the running versions: {reason}";
        }
    }

    private static string Update(ImageContents.Installed next, ImageContents running) =>
        running.Versions.FirstOrDefault(v => v.Program == next.Program)?.Version switch
        {
            null => $"{next.Program} {next.Version}",
            var same when same == next.Version => $"{next.Program} {same} (unchanged)",
            var other => $"{next.Program} {other} -> {next.Version}",
        };

    /// <summary>Brings them to the hosts that lack them. Where that cannot be read, each host pulls its own when its task starts.</summary>
    private static async Task BringAsync(CommandContext context, CancellationToken cancel)
    {
        if ((await Observation.OfAsync(() => ProbeAsync(context, cancel), cancel)).IsSeen(out var hosts, out string? reason))
        {
            ImageCheck.CheckPlatforms(hosts.SelectMany(static h => h.State.Platforms.Select(i => (h.Node, i.Key, i.Value))));
            await ImagePull.RunAsync(context, hosts.Select(static h => (h.Node, h.State.MissingImages)), cancel);
            return;
        }
        ImageCheck.CheckExecutable(context.Topology.Patroni.Image, reason);
        context.Report.Warn("images", $"could not check the hosts for missing images, so each host will pull them on demand: {reason}");
    }

    private static async Task<IReadOnlyList<(SwarmNode Node, HostState State)>> ProbeAsync(CommandContext context, CancellationToken cancel)
    {
        Dictionary<string, SwarmNode> hosts = NodeLabels
            .HostsOf(context.Topology, await context.Swarm.NodesAsync(cancel))
            .Where(static h => h.Value.Ready)
            .ToDictionary();
        return [.. (await HostProbe.AllAsync(context, hosts, cancel)).Select(s => (hosts[s.Key], s.Value))];
    }
}
