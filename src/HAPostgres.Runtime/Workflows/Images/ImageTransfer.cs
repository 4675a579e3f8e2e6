using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>The steps that move images to a host or to the registry.</summary>
/// <param name="sources">The engine that has each image, or will have built it.</param>
internal sealed class ImageTransfer(CommandContext context, IReadOnlyDictionary<string, ImageEngine> sources)
{
    public Step Copy(IReadOnlyList<string> images, ImageEngine target) =>
        new("copy-images", target.Name, $"copy images to {target.Name}", Effect.Nothing, c => CopyAsync(images, target, c))
        {
            Reason = string.Join("; ", images.GroupBy(i => sources[i]).Select(static g => $"{ImageBuild.Kinds(g)} from {g.Key.Name}")),
        };

    /// <param name="builder">Pushes with the operator's registry login, which the hosts do not have.</param>
    public Step Push(string image, ImageEngine builder) =>
        new("push-image", image, $"push {image}", Effect.Nothing, c => PushAsync(image, builder, c));

    private async Task PushAsync(string image, ImageEngine builder, CancellationToken cancel)
    {
        await CopyAsync([image], builder, cancel);
        if (
            !(await Observation.OfAsync(() => builder.DockerAsync(["push", "--quiet", image], cancel), cancel)).IsSeen(
                out _,
                out string? why
            )
        )
            throw DeployException.Failed(
                $"Could not push {image} from {builder.Name}: {why}.",
                "Check the registry and 'docker login', then run the command again."
            );
    }

    private async Task CopyAsync(IReadOnlyList<string> images, ImageEngine target, CancellationToken cancel)
    {
        WaitProgress progress = new(context.Report, context.Clock);
        foreach (IGrouping<ImageEngine, string> group in images.GroupBy(i => sources[i]).Where(g => g.Key != target))
        {
            try
            {
                await group.Key.CopyToAsync(target, group, bytes => progress.Report($"{bytes >> 20} MB sent to {target.Name}"), cancel);
            }
            catch (DeployException e)
            {
                throw DeployException.Failed(
                    $"Could not copy {ImageBuild.Kinds(group)} from {group.Key.Name} to {target.Name}: {e.Message.TrimEnd('.')}.",
                    "Check the connection and the free space in Docker's data directory on both machines. Then run the command again "
                        + "to copy the remaining images.",
                    e
                );
            }
        }
    }
}
