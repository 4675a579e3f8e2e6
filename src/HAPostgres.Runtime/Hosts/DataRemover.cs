using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Deletes volumes and directories on every host, through each host's own engine and file system.</summary>
internal static class DataRemover
{
    public static async Task RunAsync(
        CommandContext context,
        IReadOnlyDictionary<string, SwarmNode> hosts,
        bool all,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        string[] problems = await Task.WhenAll(
            hosts.Select(h =>
                RunAsync(
                    context,
                    h.Key,
                    h.Value,
                    [.. HostNeeds.Volumes(topology, topology.Name, h.Key), .. all ? HostNeeds.WorkVolumes(topology, topology.Name) : []],
                    all ? HostNeeds.DataDirectories(topology, h.Key) : [],
                    cancel
                )
            )
        );
        List<string> failed = [.. problems.Where(static p => p.Length > 0)];
        if (failed.Count > 0)
            throw DeployException.Failed(
                $"Some data could not be deleted: {string.Join("; ", failed)}.",
                "Fix the cause, then run the command again to resume."
            );
    }

    /// <returns>What went wrong; empty where nothing did.</returns>
    public static async Task<string> RunAsync(
        CommandContext context,
        string host,
        SwarmNode node,
        IReadOnlyList<string> volumes,
        IReadOnlyList<MemberDirectory> directories,
        CancellationToken cancel
    )
    {
        SwarmJob job = HostJob.On(node, readOnly: false) with { Limit = TimeSpan.FromMinutes(10) };
        var result = await new AgentClient(context).RunAsync(new Request(volumes, directories), job, cancel);
        Response deleted = result.Succeeded ? result.Value : new([], [], [result.Error]);
        foreach (string volume in deleted.Volumes)
            context.Report.Good("volume", $"{volume} on {host} deleted");
        foreach (string directory in deleted.Directories)
            context.Report.Good("directory", $"{directory} on {host} deleted");
        return deleted.Errors.Length == 0 ? "" : $"{host} (node {node.Hostname}): {string.Join("; ", deleted.Errors)}";
    }

    [AgentJob("remove", "host.storage.delete")]
    internal sealed record Request(IReadOnlyList<string> Volumes, IReadOnlyList<MemberDirectory> Directories) : IAgentRequest<Response>;

    internal sealed record Response(string[] Volumes, string[] Directories, string[] Errors);
}
