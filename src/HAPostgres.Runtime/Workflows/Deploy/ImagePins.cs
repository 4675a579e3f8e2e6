using Docker.DotNet.Models;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>
/// Names images by their content too, so that a member that restarts on its own never takes what was pushed under the same tag since.
/// </summary>
internal sealed class ImagePins(CommandContext context)
{
    private readonly Dictionary<string, string> _pinned = [];

    public async Task PinAsync(ServiceSpec wanted, CancellationToken cancel)
    {
        ContainerSpec container = wanted.TaskTemplate!.ContainerSpec!;
        string image = container.Image!;
        if (image.Contains('@', StringComparison.Ordinal) || OwnImages.IsLocal(image))
            return;
        if (!_pinned.TryGetValue(image, out string? pinned))
            _pinned[image] = pinned = await PinnedAsync(image, cancel);
        container.Image = pinned;
    }

    private async Task<string> PinnedAsync(string image, CancellationToken cancel)
    {
        if (OwnImages.IsUnqualified(image))
        {
            context.Report.Warn(
                "image",
                $"{image} has no registry in its name, so hosts try to pull it from Docker Hub before every start. To prevent that, use "
                    + $"the name {OwnImages.Local(image)} in the manifest, or remove the image setting, and deploy"
            );
            return image;
        }
        if ((await context.Swarm.DigestOfAsync(image, cancel)).IsSeen(out string? digest, out string? reason))
            return $"{image}@{digest}";
        context.Report.Warn("image", $"could not pin {image} to a digest, so each host resolves the tag when a task starts: {reason}");
        return image;
    }
}
