using HAPostgres.Resolving;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Reports images that are missing on a host or cannot run there.</summary>
internal static class ImageCheck
{
    public static DeployException Missing(IReadOnlyCollection<(string Image, string Node)> missing)
    {
        IEnumerable<string> images = missing
            .GroupBy(static m => m.Image, static m => m.Node)
            .Select(static image => $"{image.Key} on {string.Join(", ", image.Order(StringComparer.Ordinal))}");
        return new(
            ExitCode.PreconditionMissing,
            $"Images are missing and cannot be pulled: {string.Join("; ", images)}.",
            "'setup' and 'deploy' build and distribute the default images if you use --host ssh://USER@MANAGER, or if the manager can "
                + "query images.registry. Otherwise, build them with artifacts/<cluster>/images/build.sh, and push them or copy them to "
                + "each host: docker save IMAGE | ssh HOST docker load."
                + (missing.Select(static m => m.Image).FirstOrDefault(OwnImages.IsLocal) is { } local ? LocalNames(local) : "")
        )
        {
            MissingImages = [.. missing.Select(static m => m.Image)],
        };
    }

    public static void CheckPlatforms(IReadOnlyDictionary<string, SwarmNode> hosts, IReadOnlyDictionary<string, HostState> states) =>
        CheckPlatforms(states.SelectMany(s => s.Value.Platforms.Select(i => (hosts[s.Key], i.Key, i.Value))));

    /// <exception cref="DeployException">An image was built for another platform than its node.</exception>
    public static void CheckPlatforms(IEnumerable<(SwarmNode Node, string Image, string Platform)> images)
    {
        string[] wrong =
        [
            .. images
                .Where(static i => i.Platform != i.Node.Platform)
                .Select(static i => $"{i.Image} on {i.Node.Hostname} is for {i.Platform}, but the host is {i.Node.Platform}"),
        ];
        if (wrong.Length > 0)
            throw DeployException.PreconditionMissing(
                $"{string.Join("; ", wrong)}. No service was changed.",
                "Remove the image from the host with 'docker image rm', then run the command again."
            );
    }

    /// <exception cref="DeployException">The failure of a job shows that its image was built for another architecture.</exception>
    public static void CheckExecutable(string image, string failure)
    {
        if (failure.Contains("exec format error", StringComparison.Ordinal))
            throw DeployException.PreconditionMissing(
                $"Image {image} was built for a different architecture than its host: {failure}. No service was changed.",
                "Build it for the hosts' platform, for example with 'images/build.sh --platform linux/arm64', and distribute it again."
            );
    }

    private static string LocalNames(string image) =>
        $" Images under {OwnImages.NoRegistry}/ are never pulled. If a host has an image without that prefix, tag it: "
        + $"docker tag {OwnImages.Unqualified(image)} {image}";
}
