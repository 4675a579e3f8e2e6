using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Makes a host ready: data directories, owned by the postgres user of the images.</summary>
internal static class HostPreparation
{
    public static async Task RunAsync(
        SwarmJobRunner runner,
        string image,
        SwarmNode node,
        string cluster,
        IReadOnlyList<MemberDirectory> directories,
        IReadOnlyList<MemberDirectory> recognized,
        CancellationToken cancel
    )
    {
        SwarmJob job = HostJob.Create("prepare", image, node, SwarmJobScripts.Read("prepare-host.sh"), readOnly: false) with
        {
            Environment = new Dictionary<string, string>
            {
                ["HAPG_CLUSTER"] = cluster,
                ["HAPG_DIRECTORIES"] = string.Join(' ', directories),
                ["HAPG_RECOGNIZED"] = string.Join(' ', recognized),
            },
        };
        SwarmJobResult result = await runner.RunAsync(job, cancel);
        result.ThrowIfFailed($"Could not prepare node {node.Hostname}", "Run 'setup' again to resume.");
    }
}
