using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>Which of some images a host has.</summary>
/// <param name="Stored">Empty if the engine was not reached.</param>
/// <param name="Present">Also has the images that a job found, and those that only lack their local name.</param>
/// <param name="Missing">The images that the host needs and does not have.</param>
internal sealed record HostImages(
    SwarmNode Node,
    Observation<ImageEngine> Access,
    IReadOnlyDictionary<string, StoredImage> Stored,
    IReadOnlyList<string> Present,
    IReadOnlyList<string> Missing
)
{
    /// <exception cref="DeployException">The engine was not reached.</exception>
    public ImageEngine Engine() =>
        Access.IsSeen(out ImageEngine? engine, out string? reason)
            ? engine
            : throw DeployException.PreconditionMissing(
                $"Could not reach {Node.Hostname} to transfer images: {reason}.",
                $"For a local engine, install the docker command. Otherwise, check 'ssh -J USER@MANAGER USER@{Node.Address} docker info'. "
                    + $"If this host needs another user, port or key than the manager, add a 'Host {Node.Address}' entry to ~/.ssh/config."
            );

    public HostImages Without(string image) =>
        this with
        {
            Stored = Stored.Where(s => s.Key != image).ToDictionary(),
            Present = [.. Present.Except([image])],
            Missing = [.. Missing, image],
        };

    public static Task<HostImages[]> ReadAsync(
        CommandContext context,
        ImageEngines engines,
        IReadOnlyDictionary<string, SwarmNode> hosts,
        IReadOnlyList<string> images,
        CancellationToken cancel
    )
    {
        return Task.WhenAll(hosts.Select(h => OneAsync(h.Key, h.Value)));

        async Task<HostImages> OneAsync(string host, SwarmNode node)
        {
            string[] needed = [.. HostNeeds.Images(context.Topology, host).Intersect(images)];
            Observation<ImageEngine> access = await engines.OfAsync(node, cancel);
            if (!access.IsSeen(out ImageEngine? engine, out _))
            {
                string[] missing = needed.Length == 0 ? [] : [.. needed.Intersect(await ProbeAsync(context, host, node, cancel))];
                return new(node, access, new Dictionary<string, StoredImage>(), [.. needed.Except(missing)], missing);
            }
            var found = await Observation.OfAsync(
                () => engine.FindAsync(images.Union(images.Select(OwnImages.Unqualified)), cancel),
                cancel
            );
            var stored = found.Need($"The images on {node.Hostname}", "Check Docker Engine on that host, then run the command again.");
            string[] present = [.. stored.Keys.Select(OwnImages.Local)];
            return new(node, access, stored, present, [.. needed.Except(present)]);
        }
    }

    private static async Task<IReadOnlyList<string>> ProbeAsync(
        CommandContext context,
        string host,
        SwarmNode node,
        CancellationToken cancel
    )
    {
        try
        {
            return (await HostProbe.RunAsync(context, context.Topology, host, node, cancel)).MissingImages;
        }
        catch (DeployException e) when (e.MissingImages.Count > 0)
        {
            // The probe itself needs an image.
            return HostNeeds.Images(context.Topology, host);
        }
    }
}
