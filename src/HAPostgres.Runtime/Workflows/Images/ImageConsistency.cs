using HAPostgres.Resolving;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>Checks that one image can serve all hosts, and that the images on the hosts match each other.</summary>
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

    /// <summary>A cluster that already runs on several platforms, with images that its operator supplies, can keep them.</summary>
    public static void CheckNodes(IReadOnlyList<SwarmNode> nodes, Func<SwarmNode, bool> isDeployed)
    {
        if (nodes.GroupBy(static n => n.Platform).Any(platform => !platform.Any(isDeployed)))
            _ = PlatformOf(nodes);
    }

    /// <summary>Chooses one set of packages for an image, preferably the one in use. A build that is in use is never replaced.</summary>
    /// <returns>The hosts, with the image marked as missing on those that have other packages.</returns>
    /// <exception cref="DeployException">The difference cannot be repaired by a copy.</exception>
    public static async Task<HostImages[]> ReconcileAsync(
        HostImages[] hosts,
        string image,
        Func<HostImages, string, bool> runs,
        CancellationToken cancel
    )
    {
        HostImages[] holders = [.. hosts.Where(h => h.Stored.ContainsKey(NameOn(h)))];
        if (holders.DistinctBy(h => h.Stored[NameOn(h)]).Count() < 2)
            return hosts;
        string[][] packages = await Task.WhenAll(
            holders.Select(h => h.Engine().PackagesAsync(NameOn(h), h.Node.Platform, pull: false, cancel))
        );
        IGrouping<string, HostImages>[] builds =
        [
            .. holders
                .Zip(packages)
                .GroupBy(static p => string.Join('\n', p.Second), static p => p.First)
                .OrderByDescending(b => (b.Any(InUse), b.Count())),
        ];
        HostImages[] others = [.. builds.Skip(1).SelectMany(static b => b)];
        if (others.Any(InUse) || (others.Length > 0 && !builds[0].Any(h => NameOn(h) == image)))
            throw DeployException.PreconditionMissing(
                $"The hosts have different packages in {image} "
                    + $"({string.Join("; ", builds.Select(static b => string.Join(", ", b.Select(static h => h.Node.Hostname))))}). "
                    + "No service was changed.",
                "Run 'deploy --rebuild', or set a new image tag in the manifest."
            );
        return [.. hosts.Select(h => others.Contains(h) ? h.Without(image) : h)];

        // A host that has only the unqualified name is given the local name later.
        string NameOn(HostImages host) => host.Stored.ContainsKey(image) ? image : OwnImages.Unqualified(image);

        bool InUse(HostImages host) => runs(host, NameOn(host));
    }
}
