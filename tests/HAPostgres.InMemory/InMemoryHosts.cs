using Docker.DotNet.Models;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.InMemory;

/// <summary>What the hosts of an <see cref="InMemorySwarm"/> answer: directories, images, disks, and what containers use.</summary>
/// <param name="dataVersion">The major version of a member's data; null if its directory is empty.</param>
internal sealed class InMemoryHosts(InMemorySwarm swarm, Func<ClusterTopology> topology, Func<string, int?> dataVersion, Func<bool> paused)
{
    private readonly Dictionary<(string Node, string Path), string> _owners = [];

    /// <summary>Percent of a host's disks that are in use, where it is not little.</summary>
    public Dictionary<string, int> DiskUse { get; } = [];

    /// <summary>An image that no host has until it pulls it.</summary>
    public string? MissingImage { get; set; }

    /// <summary>An image that every host has under a name without a registry.</summary>
    public string? UnqualifiedImage { get; set; }

    /// <summary>Turns a host's state into the probe's response.</summary>
    public Func<HostState, JobAnswer> Findings { get; set; } = JobAnswer.Of;

    /// <summary>In the order of deletion.</summary>
    public List<MemberDirectory> Deleted { get; } = [];

    /// <summary>Whether the parent of each data directory is a mounted disk.</summary>
    public bool HasDataDisks { get; set; }

    /// <summary>The result of each overlay test from or to a host, if it is not a success.</summary>
    public Dictionary<string, OverlayProbe.Echo> Overlay { get; } = [];

    /// <summary>The addresses that a host's DNS omits, although packets reach them.</summary>
    public HashSet<(string Host, string Address)> LostNames { get; } = [];

    /// <summary>The network configuration of every host.</summary>
    public HostNetwork Network { get; set; } = new();

    public bool HasDirectory(string member) => _owners.ContainsValue(member);

    public void RemoveDirectory(string member) => _owners.Remove(_owners.Single(o => o.Value == member).Key);

    public JobAnswer Ping(string node, OverlayProbe.Request request)
    {
        string source = swarm.InspectNode(node).Description!.Hostname!;
        return JobAnswer.Of(request.Names.Keys.ToDictionary(static address => address, Echo));

        OverlayProbe.Echo Echo(string address)
        {
            OverlayProbe.Echo echo = Overlay.GetValueOrDefault(source) ?? Overlay.GetValueOrDefault(HostOf(address), new(1450, 1450, true));
            bool? known = LostNames.Contains((source, address)) ? false : echo.Known;
            return request.Pinged.Contains(address) ? echo with { Known = known } : new(0, 0, known);
        }
    }

    public JobAnswer Tag(ImagePull.Tag request) => JobAnswer.Of(request.Images.Where(i => i == UnqualifiedImage));

    public JobAnswer Probe(string node, HostProbe.Request request) =>
        Findings(
            new(true, [.. request.Images.Where(i => i == MissingImage)], [], [.. request.Directories.Select(d => State(node, d))], [])
            {
                Network = Network,
            }
        );

    public JobAnswer Prepare(string node, HostPreparation request)
    {
        foreach (MemberDirectory directory in request.Directories)
            _owners[(node, directory.Path)] = directory.Member;
        return JobAnswer.Done;
    }

    public JobAnswer Remove(string node, DataRemover.Request request)
    {
        Deleted.AddRange(request.Directories);
        string[] deleted = [.. request.Directories.Select(static d => d.Path).Where(path => _owners.Remove((node, path)))];
        return JobAnswer.Of(new DataRemover.Response([], deleted, []));
    }

    public JobAnswer Facts(string node, HostFacts.Request request)
    {
        int space = DiskUse.GetValueOrDefault(swarm.InspectNode(node).Description!.Hostname!, 20);
        string[] paths = ["/var/lib/docker", .. request.Disks.Where(d => _owners.ContainsKey((node, d)))];
        Dictionary<string, string> kernel = new()
        {
            ["vm.overcommit_memory"] = "2",
            ["vm.swappiness"] = "1",
            ["transparent_hugepage"] = "madvise",
        };
        // The product compares a host's clock with that of this machine.
        double clock = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000.0;
        return JobAnswer.Of(
            new HostFacts.Response(
                [.. paths.Select(path => new DiskUse(path, space, 3))],
                [.. request.Directories.Select(d => State(node, d))],
                kernel,
                [],
                clock,
                Network
            )
        );
    }

    public JobAnswer Stats(string node)
    {
        Dictionary<string, string> names = swarm.Services.ToDictionary(static s => s.ID!, static s => s.Spec!.Name!);
        var containers = swarm
            .ListTasks(new TasksListParameters { Filters = Filters.Stack(topology().Name) })
            .Where(t => t.NodeID == node && t.Status!.State == TaskState.Running)
            .Select(t => $"{names[t.ServiceID!]}.1.{t.ID}");
        return JobAnswer.Of(JobAnswer.ReadEach(containers, static _ => null, static _ => new ResourceProbe.Usage(10, 100 << 20, 1 << 30)));
    }

    public JobAnswer UsageRecords(string[] members)
    {
        var running = swarm
            .ListTasks(new())
            .Where(static t => t.Status!.State == TaskState.Running)
            .Join(
                swarm.Services,
                static t => t.ServiceID,
                static s => s.ID,
                (t, s) => (t.NodeID, Name: ServiceKinds.KeyOf(topology(), s.Spec!.Name!))
            )
            .ToList();
        return JobAnswer.Of(
            JobAnswer.ReadEach(
                members,
                static _ => null,
                member =>
                    running
                        .Where(t => running.Contains((t.NodeID, member)))
                        .Select(static t => new ResourceProbe.UsageRecord(t.Name, 10, 100 << 20))
            )
        );
    }

    private string HostOf(string address)
    {
        TaskResponse task = swarm.ListTasks(new()).Single(t => t.NetworksAttachments!.Any(a => a.Addresses![0] == $"{address}/16"));
        return swarm.InspectNode(task.NodeID!).Description!.Hostname!;
    }

    private DirectoryState State(string node, string path)
    {
        if (!_owners.TryGetValue((node, path), out string? member))
            return new(path, "missing", "", "", "", "") { Deleted = HasDataDisks };
        string cluster = topology().Name;
        return dataVersion(member) is { } version
            ? new(path, "postgres", $"{version}", cluster, "7000000000000000001", "999:999:700")
            {
                Mark = new(cluster, member),
                Paused = paused(),
            }
            : new(path, "empty", "", "", "", "999:999:700") { Mark = new(cluster, member) };
    }
}
