using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Probes;

/// <param name="Kernel">Settings by name.</param>
/// <param name="ClockSkew">In seconds; negative if the host's clock is behind this machine's.</param>
internal sealed record HostFacts(string Node, IReadOnlyList<DiskUse> Disks, IReadOnlyDictionary<string, string> Kernel, double ClockSkew)
{
    /// <summary>The other hosts that do not accept this one's connections on etcd's host port.</summary>
    public IReadOnlyList<string> SilentPeers { get; init; } = [];

    public IReadOnlyList<DirectoryState> Directories { get; init; } = [];

    public HostNetwork Network { get; init; } = new();

    /// <param name="host">The node's name in the deployed manifest.</param>
    public static async Task<HostFacts> ReadAsync(
        CommandContext context,
        ClusterTopology deployed,
        string host,
        SwarmNode node,
        CancellationToken cancel
    )
    {
        SwarmNode[] peers =
        [
            .. (await context.Swarm.NodesAsync(cancel)).Where(n => n.Ready && n.Id != node.Id && HasEtcd(n) && HasEtcd(node)),
        ];
        string[] directories = [.. HostNeeds.Directories(deployed, host).Select(static d => d.Path)],
            disks = [.. deployed.Patroni.Members.Where(m => m.Host == host).Select(static m => m.DataDirectory)];
        Request request = new(disks, directories, [.. peers.Select(static n => n.Address)], deployed.Etcd.HostPort ?? 0);
        SwarmJob job = HostJob.Inspection(node, deployed.Patroni.Image);
        DateTimeOffset began = DateTimeOffset.UtcNow;
        Response found = (await new AgentClient(context).RunAsync(request, job, cancel)).Value;
        return new(node.Hostname, found.Disks, found.Kernel, Skew(found.Clock, began, DateTimeOffset.UtcNow))
        {
            SilentPeers = [.. peers.IntersectBy(found.SilentPeers, static n => n.Address).Select(static n => n.Hostname)],
            Directories = found.Directories,
            Network = found.Network,
        };

        bool HasEtcd(SwarmNode other) =>
            deployed.Etcd.HostPort is not null && deployed.Etcd.Members.Any(m => m.Host == other.Label($"{deployed.LabelPrefix}etcd"));
    }

    /// <summary>The smallest error, in seconds, of a host's clock that was read between two times of this machine.</summary>
    internal static double Skew(double clock, DateTimeOffset began, DateTimeOffset ended) =>
        clock - Math.Min(Math.Max(clock, began.ToUnixTimeMilliseconds() / 1000.0), ended.ToUnixTimeMilliseconds() / 1000.0);

    [AgentJob("facts", "host.inspection.facts", Reads = true)]
    internal sealed record Request(string[] Disks, string[] Directories, string[] Peers, int Port) : IAgentRequest<Response>;

    internal sealed record Response(
        DiskUse[] Disks,
        DirectoryState[] Directories,
        Dictionary<string, string> Kernel,
        string[] SilentPeers,
        double Clock,
        HostNetwork Network
    );
}

/// <param name="Space">Percent in use.</param>
/// <param name="Inodes">Percent in use; null if the file system does not count them.</param>
internal sealed record DiskUse(string Path, int Space, int? Inodes)
{
    /// <summary>The size of the file system, without the blocks that are reserved for root.</summary>
    public long Bytes { get; init; }
}
