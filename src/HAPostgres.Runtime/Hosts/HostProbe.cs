using HAPostgres.Resolving;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Looks at a host through a one-shot service on it, and changes nothing there.</summary>
internal static class HostProbe
{
    private const string SELinuxRemedy =
        "Docker's SELinux support blocks the cluster's bind mounts, which Swarm cannot relabel. Remove selinux-enabled from "
        + "/etc/docker/daemon.json or from the options of dockerd, and restart Docker. The host itself can stay in enforcing mode.";

    /// <summary>All hosts at once.</summary>
    public static async Task<IReadOnlyDictionary<string, HostState>> AllAsync(
        CommandContext context,
        IReadOnlyDictionary<string, SwarmNode> hosts,
        CancellationToken cancel
    )
    {
        HostState[] states = await Task.WhenAll(hosts.Select(h => WithPlannedImagesAsync(context, h.Key, h.Value, cancel)));
        Dictionary<string, HostState> byHost = hosts.Keys.Zip(states).ToDictionary(static p => p.First, static p => p.Second);
        if (byHost.Where(static s => !s.Value.EngineReached).Select(static s => s.Key).ToList() is { Count: > 0 } skipped)
            context.Report.Warn(string.Join(", ", skipped), "no Docker socket at /run/docker.sock, so images and volumes were not checked");
        if (byHost.Where(static s => s.Value.Confined).Select(static s => s.Key).ToList() is { Count: > 0 } confined)
            context.Report.Warn(string.Join(", ", confined), $"SELinux confines containers. {SELinuxRemedy}");
        return byHost;
    }

    private static async Task<HostState> WithPlannedImagesAsync(
        CommandContext context,
        string host,
        SwarmNode node,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        HostState state;
        try
        {
            state = await RunAsync(context, topology, host, node, cancel);
        }
        catch (DeployException e)
            when (e.MissingImages.Count > 0
                && context.PlannedImages.Contains(topology.Patroni.Image)
                && NodeLabels.Missing(topology, host, node).Count > 0
            )
        {
            context.Report.Warn(host, "this new host cannot be inspected until it has the images, so the plan assumes that it is empty");
            var directories = HostNeeds
                .Directories(topology, host)
                .Select(static d => new DirectoryState(d.Path, "missing", "", "", "", ""));
            state = new(true, HostNeeds.Images(topology, host), [], [.. directories], []);
        }
        // A host must still pull an image that is pushed to a registry.
        return state with { MissingImages = [.. state.MissingImages.Except(context.PlannedImages.Where(OwnImages.IsLocal))] };
    }

    public static async Task<HostState> RunAsync(
        CommandContext context,
        ClusterTopology topology,
        string host,
        SwarmNode node,
        CancellationToken cancel
    )
    {
        string image = topology.Patroni.Image;
        string[] directories = [.. HostNeeds.Directories(topology, host).Select(static d => d.Path)];
        Request request = new(HostNeeds.Images(topology, host), HostNeeds.Volumes(topology, topology.Name, host), directories);
        SwarmJob job = HostJob.Inspection(node, image) with { LeastLimit = context.Options.Timeout };
        var result = await new AgentClient(context).RunAsync(request, job, cancel);
        if (result.Succeeded)
            return result.Value;
        throw TaskFailure.IsImageMissing(result.Error)
            ? ImageCheck.Missing([(image, node.Hostname)])
            : DeployException.PreconditionMissing(
                $"Could not inspect host '{host}' (node {node.Hostname}): {result.Error}.",
                result.Code == "confined"
                    ? SELinuxRemedy
                    : $"The inspection job runs {image} as root with the host's file system mounted. Run 'docker node ps {node.Hostname}' "
                        + "for details. If the host is slow, increase --timeout."
            );
    }

    [AgentJob("probe", "host.inspection.probe", Reads = true)]
    internal sealed record Request(IReadOnlyList<string> Images, IReadOnlyList<string> Volumes, string[] Directories)
        : IAgentRequest<HostState>;
}

/// <summary>What is on a host.</summary>
/// <param name="EngineReached">Whether the host's engine could be asked; otherwise nothing is known of images and volumes.</param>
/// <param name="Ports">On which something listens.</param>
internal sealed record HostState(
    bool EngineReached,
    IReadOnlyList<string> MissingImages,
    IReadOnlyList<string> Volumes,
    IReadOnlyList<DirectoryState> Directories,
    IReadOnlyList<int> Ports
)
{
    /// <summary>Whether Docker runs containers in a restricted SELinux domain.</summary>
    public bool Confined { get; init; }

    public Dictionary<string, string> Platforms { get; init; } = [];

    public HostNetwork Network { get; init; } = new();
}

/// <param name="Content">"missing", "file" (no directory at all), "empty", "used" or "postgres" (a database cluster).</param>
/// <param name="Version">PostgreSQL's major version.</param>
/// <param name="Cluster">PostgreSQL's cluster_name, which Patroni sets to its scope.</param>
/// <param name="System">The identifier that initdb gave the database cluster; replicas share their primary's.</param>
/// <param name="Owner">uid:gid:mode.</param>
internal sealed record DirectoryState(string Path, string Content, string Version, string Cluster, string System, string Owner)
{
    /// <summary>Whose the directory is; null where it does not say.</summary>
    public DirectoryMark? Mark { get; init; }

    /// <summary>Names of up to three entries that no member makes.</summary>
    public IReadOnlyList<string> Others { get; init; } = [];

    /// <summary>The parameters in postgresql.auto.conf.</summary>
    public IReadOnlyList<string> Altered { get; init; } = [];

    /// <summary>The maintenance mode that Patroni has saved; null if it has saved none.</summary>
    public bool? Paused { get; init; }

    /// <summary>Whether it is missing although its parent is a mounted data disk.</summary>
    public bool Deleted { get; init; }

    public bool IsEmpty => Content is "missing" or "empty";

    public bool HoldsDatabase => Content == "postgres";

    public bool Ready => Owner == HostNeeds.Owner && Content is not ("missing" or "file");
}

/// <summary>What a file in a member's directory says: nothing without it is taken over or deleted.</summary>
internal sealed record DirectoryMark(string Cluster, string Member);
