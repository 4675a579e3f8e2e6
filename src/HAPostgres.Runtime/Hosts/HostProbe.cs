using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Looks at a host through a one-shot service on it, and changes nothing there.</summary>
internal static class HostProbe
{
    public const string HostRoot = "/host";

    private const string SELinuxRemedy =
        "Docker's SELinux support blocks the cluster's bind mounts, which Swarm cannot relabel. Remove selinux-enabled from "
        + "/etc/docker/daemon.json or from the options of dockerd, and restart Docker. The host itself can stay in enforcing mode.";

    /// <summary>The host's whole file system, so that directories which do not exist yet can be made.</summary>
    public static Mount Root(bool readOnly) =>
        new()
        {
            Type = "bind",
            Source = "/",
            Target = HostRoot,
            ReadOnly = readOnly,
        };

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
            state = await RunAsync(context.Jobs, topology, topology.Name, host, node, cancel);
        }
        catch (DeployException e)
            when (ImageCheck.IsMissing(e)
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
        SwarmJobRunner runner,
        ClusterTopology topology,
        string stack,
        string host,
        SwarmNode node,
        CancellationToken cancel
    )
    {
        SwarmJobResult result = await runner.RunAsync(
            new SwarmJob
            {
                Purpose = "probe",
                Image = topology.Patroni.Image,
                Script = SwarmJobScripts.ReadForHost("probe-host.sh"),
                NodeId = node.Id,
                User = "0:0",
                Mounts = [Root(readOnly: true)],
                // The host's own network, to see which of its ports are taken.
                Networks = ["host"],
                Environment = new Dictionary<string, string>
                {
                    ["HAPG_IMAGES"] = string.Join(' ', HostNeeds.Images(topology, host)),
                    ["HAPG_VOLUMES"] = string.Join(' ', HostNeeds.Volumes(topology, stack, host)),
                    ["HAPG_DIRECTORIES"] = string.Join(' ', HostNeeds.Directories(topology, host)),
                },
            },
            cancel
        );
        if (!result.Succeeded)
            throw Failure(result, topology.Patroni.Image, host, node);
        if (Undecided(result) is { } undecided)
            throw Failure(
                result with
                {
                    Error = $"Docker Engine did not report whether {undecided} exists",
                },
                topology.Patroni.Image,
                host,
                node
            );
        HostState state = Read(result);
        // A truncated answer must not be taken for a host without problems.
        return state.Directories.Count == HostNeeds.Directories(topology, host).Count
            ? state
            : throw Failure(
                result with
                {
                    Error = $"the probe returned incomplete output: {result.Output.Trim()}",
                },
                topology.Patroni.Image,
                host,
                node
            );
    }

    /// <returns>An image or a volume of which the engine said neither that it is there nor that it is not; null where there is
    /// none.</returns>
    internal static string? Undecided(SwarmJobResult result) =>
        result.Lines.Select(static l => l.Split('|')).FirstOrDefault(static r => r is ["image" or "volume", _, not ("200" or "404")])
            is [var kind, var name, var status]
            ? $"the {kind} {name} (status {status})"
            : null;

    internal static HostState Read(SwarmJobResult result)
    {
        string[][] rows = [.. result.Lines.Select(static l => l.Split('|'))];
        return new HostState(
            result.Value("socket") is { Length: > 0 },
            [.. rows.Where(static r => r is ["image", _, not "200"]).Select(static r => r[1])],
            [.. rows.Where(static r => r is ["volume", _, "200"]).Select(static r => r[1])],
            [.. rows.Where(static r => r is ["directory", _, _, _, _, _, _]).Select(r => ReadDirectory(r, rows))],
            [.. rows.Where(static r => r is ["port", _]).Select(static r => int.Parse(r[1], CultureInfo.InvariantCulture))]
        )
        {
            Confined = IsConfined(result),
            Platforms = [.. rows.Where(static r => r is ["platform", _, _]).Select(static r => (r[1], r[2]))],
        };
    }

    private static bool IsConfined(SwarmJobResult result) => result.Value("selinux") == "confined";

    private static DirectoryState ReadDirectory(string[] row, string[][] rows) =>
        new(row[1], row[2], row[3], row[4], row[5], row[6])
        {
            Mark = rows.FirstOrDefault(r => r is ["mark", var path, _, _] && path == row[1]) is { } mark
                ? new DirectoryMark(mark[2], mark[3])
                : null,
            Others = [.. rows.Where(r => r is ["other", var path, _] && path == row[1]).Select(static r => r[2])],
            Altered = [.. rows.Where(r => r is ["altered", var path, _] && path == row[1]).Select(static r => r[2])],
        };

    private static DeployException Failure(SwarmJobResult result, string image, string host, SwarmNode node) =>
        TaskFailure.IsImageMissing(result.Error)
            ? ImageCheck.Missing([(image, node.Hostname)])
            : DeployException.PreconditionMissing(
                $"Could not inspect host '{host}' (node {node.Hostname}): {result.Error}.",
                IsConfined(result)
                    ? SELinuxRemedy
                    : $"The inspection job runs {image} as root with the host's file system mounted. Run 'docker node ps {node.Hostname}' "
                        + "for details."
            );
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

    public IReadOnlyList<(string Image, string Platform)> Platforms { get; init; } = [];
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

    public bool IsEmpty => Content is "missing" or "empty";

    public bool HoldsDatabase => Content == "postgres";

    public bool Ready => Owner == HostNeeds.Owner && Content is not ("missing" or "file");
}

/// <summary>What a file in a member's directory says: nothing without it is taken over or deleted.</summary>
internal sealed record DirectoryMark(string Cluster, string Member);
