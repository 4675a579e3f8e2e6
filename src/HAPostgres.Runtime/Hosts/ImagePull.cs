using HAPostgres.Resolving;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>
/// Brings images to hosts, by a one-shot service in each: the swarm pulls it there, with the operator's login at its registry, which no
/// host has and no script learns. An unpublished image is never pulled.
/// </summary>
internal sealed class ImagePull(CommandContext context)
{
    /// <summary>For an image of some hundred megabytes over a slow line.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(12);

    /// <summary>All hosts at once.</summary>
    /// <exception cref="DeployException">A host has an image neither before nor afterwards.</exception>
    public static async Task RunAsync(
        CommandContext context,
        IEnumerable<(SwarmNode Node, IReadOnlyList<string> Images)> wanted,
        CancellationToken cancel
    )
    {
        (string, string)[][] missing = await Task.WhenAll(wanted.Select(w => new ImagePull(context).PullAsync(w.Node, w.Images, cancel)));
        if (missing.SelectMany(static m => m).ToList() is { Count: > 0 } all)
            throw ImageCheck.Missing(all);
    }

    private async Task<(string Image, string Node)[]> PullAsync(SwarmNode node, IReadOnlyList<string> images, CancellationToken cancel)
    {
        IReadOnlyList<string> tagged = await TagAsync(node, [.. images.Where(OwnImages.IsLocal)], cancel);
        List<(string, string)> missing = [.. images.Where(OwnImages.IsUnpublished).Except(tagged).Select(i => (i, node.Hostname))];
        foreach (string image in images.Where(static i => !OwnImages.IsUnpublished(i)))
        {
            SwarmJobResult result = await context.Jobs.RunAsync(
                new SwarmJob
                {
                    Purpose = "pull",
                    Image = image,
                    IsExactImage = true,
                    Script = "true",
                    NodeId = node.Id,
                    Limit = s_limit,
                },
                cancel
            );
            if (result.Started)
                continue;
            if (!TaskFailure.IsImageMissing(result.Error))
                throw Failure(node, image, result.Error);
            missing.Add((image, node.Hostname));
        }
        return [.. missing];
    }

    /// <summary>Adds the local name to images that the node has only under their unqualified name.</summary>
    /// <returns>The local names that were added.</returns>
    private async Task<IReadOnlyList<string>> TagAsync(SwarmNode node, IReadOnlyList<string> images, CancellationToken cancel)
    {
        if (images.Count == 0)
            return [];
        Tag request = new([.. images.Select(OwnImages.Unqualified)], OwnImages.NoRegistry);
        var result = await new AgentClient(context).RunAsync(request, HostJob.On(node), cancel);
        return result.Succeeded
            ? [.. result.Value.Select(i => $"{OwnImages.NoRegistry}/{i}")]
            : throw Failure(node, string.Join(", ", images), result.Error);
    }

    /// <summary>What <see cref="RunAsync"/> will do about a missing image, for a plan.</summary>
    public static string Describe(string image, string host) =>
        OwnImages.IsLocal(image)
            ? $"tag {OwnImages.Unqualified(image)} as {image} on {host} (if the host has neither image, build or load it there first)"
        : OwnImages.IsUnqualified(image) ? $"require {image} on {host}, where it is missing: build or load it there first"
        : $"pull {image} on {host}";

    private static DeployException Failure(SwarmNode node, string image, string error) =>
        new(
            ExitCode.Failed,
            $"Could not pull or tag {image} on {node.Hostname}: {error}.",
            "Fix the cause, then run the command again to resume."
        );

    [AgentJob("tag", "host.engine.tag")]
    internal sealed record Tag(string[] Images, string Registry) : IAgentRequest<string[]>;
}
