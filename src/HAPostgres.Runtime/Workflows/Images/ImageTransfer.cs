using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>The steps that move images to the hosts or to the registry.</summary>
/// <param name="sources">The engine that has each image, or will have built it.</param>
internal sealed class ImageTransfer(CommandContext context, IReadOnlyDictionary<string, ImageEngine> sources)
{
    public Step Copy(IReadOnlyList<(ImageEngine Target, string Image)> missing)
    {
        ImageCopy[] copies = Copies(missing);
        string hosts = string.Join(", ", missing.Select(static m => m.Target.Name).Distinct());
        return new("copy-images", "images", $"copy images to {hosts}", Effect.Nothing, c => CopyAsync(copies, c))
        {
            Reason = string.Join("; ", copies.Select(static c => c.Description)),
        };
    }

    /// <param name="builder">Pushes with the operator's registry login, which the hosts do not have.</param>
    public Step Push(string image, ImageEngine builder) =>
        new("push-image", image, $"push {image}", Effect.Nothing, c => PushAsync(image, builder, c));

    private async Task PushAsync(string image, ImageEngine builder, CancellationToken cancel)
    {
        await CopyAsync(Copies([(builder, image)]), cancel);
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

    private ImageCopy[] Copies(IEnumerable<(ImageEngine Target, string Image)> missing) =>
        [
            .. missing
                .Where(m => sources[m.Image] != m.Target)
                .GroupBy(m => sources[m.Image])
                .Select(static g => new ImageCopy(g.Key, g.ToLookup(static m => m.Target, static m => m.Image))),
        ];

    private async Task CopyAsync(ImageCopy[] copies, CancellationToken cancel)
    {
        Task<string[][]> failures = Task.WhenAll(copies.Select(c => c.RunAsync(cancel)));
        await new WaitProgress(context.Report, context.Clock).WatchAsync(failures, () =>
            string.Join(", ", copies.SelectMany(static c => c.Pending))
        );
        if (string.Join(' ', (await failures).SelectMany(static f => f)) is { Length: > 0 } message)
            throw DeployException.Failed(
                message,
                $"Check the connection, the free space in Docker's data directories, and the free space in {Path.GetTempPath()} on this "
                    + "machine. Then run the command again to copy the remaining images."
            );
    }
}
