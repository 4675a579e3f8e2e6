using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>Checks that one image can serve all hosts, and that the images on the hosts match them and each other.</summary>
internal static class ImageConsistency
{
    /// <exception cref="DeployException">The nodes have different platforms.</exception>
    public static string PlatformOf(IEnumerable<SwarmNode> nodes)
    {
        IGrouping<string, string>[] platforms = [.. nodes.GroupBy(static n => n.Platform, static n => n.Hostname)];
        return platforms is [var only]
            ? only.Key
            : throw DeployException.PreconditionMissing(
                "The hosts have different platforms: "
                    + $"{string.Join("; ", platforms.Select(static p => $"{p.Key} on {string.Join(", ", p)}"))}.",
                "Use hosts of one architecture. PostgreSQL does not support physical replication between architectures."
            );
    }

    public static void CheckPlatforms(IEnumerable<HostImages> hosts)
    {
        string[] wrong =
        [
            .. from host in hosts
            from image in host.Stored
            where image.Value.Platform != host.Node.Platform
            select $"{image.Key} on {host.Node.Hostname} is for {image.Value.Platform}, but the host is {host.Node.Platform}",
        ];
        if (wrong.Length > 0)
            throw DeployException.PreconditionMissing(
                $"{string.Join("; ", wrong)}. No service was changed.",
                "Remove the image from the host with 'docker image rm', then run the command again."
            );
    }

    /// <summary>This is only a warning, because each host of an existing cluster may have built its own images.</summary>
    public static void WarnOfDifferences(Reporter report, IReadOnlyList<HostImages> hosts)
    {
        foreach (string image in hosts.SelectMany(static h => h.Stored.Keys).Distinct())
        {
            var builds = hosts.Where(h => h.Stored.ContainsKey(image)).ToLookup(h => h.Stored[image].Layers, static h => h.Node.Hostname);
            if (builds.Count > 1)
                report.Warn(
                    "images",
                    $"the hosts have different builds of {image} ({string.Join("; ", builds.Select(static b => string.Join(", ", b)))}). "
                        + "Run 'deploy --rebuild' to give them the same packages."
                );
        }
    }
}
