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
        SwarmJob job = HostJob.Create(
            "remove",
            context.Topology.Patroni.Image,
            node,
            SwarmJobScripts.ReadForHost("delete-data.sh"),
            readOnly: false
        ) with
        {
            Environment = new Dictionary<string, string>
            {
                ["HAPG_STACK"] = context.Topology.Name,
                ["HAPG_VOLUMES"] = string.Join(' ', volumes),
                ["HAPG_DIRECTORIES"] = string.Join(' ', directories),
            },
            Limit = TimeSpan.FromMinutes(10),
        };
        SwarmJobResult result = await context.Jobs.RunAsync(job, cancel);
        foreach (string[] row in result.Lines.Select(static l => l.Split('|')).Where(static r => r is ["removed", _, _]))
            context.Report.Good(row[1], $"{row[2]} on {host} deleted");
        return result.Succeeded ? "" : $"{host} (node {node.Hostname}): {result.Error}";
    }
}
