using HAPostgres.Resolving;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Says which image is missing where.</summary>
internal static class ImageCheck
{
    private const string Prefix = "Images are missing and cannot be pulled";

    public static bool IsMissing(DeployException failure) => failure.Message.StartsWith(Prefix, StringComparison.Ordinal);

    public static DeployException Missing(IReadOnlyCollection<(string Image, string Node)> missing)
    {
        IEnumerable<string> images = missing
            .GroupBy(static m => m.Image, static m => m.Node)
            .Select(static image => $"{image.Key} on {string.Join(", ", image.Order(StringComparer.Ordinal))}");
        return new(
            ExitCode.PreconditionMissing,
            $"{Prefix}: {string.Join("; ", images)}.",
            "'setup' and 'deploy' build and distribute the default images if you use --host ssh://USER@MANAGER, or if the manager can "
                + "query images.registry. Otherwise, build them with artifacts/<cluster>/images/build.sh, and push them or copy them to "
                + "each host: docker save IMAGE | ssh HOST docker load."
                + (missing.Select(static m => m.Image).FirstOrDefault(OwnImages.IsLocal) is { } local ? LocalNames(local) : "")
        );
    }

    private static string LocalNames(string image) =>
        $" Images under {OwnImages.NoRegistry}/ are never pulled. If a host has an image without that prefix, tag it: "
        + $"docker tag {OwnImages.Unqualified(image)} {image}";
}
