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
        SwarmJobResult result = await runner.RunAsync(
            new SwarmJob
            {
                Purpose = "prepare",
                Image = image,
                Script = SwarmJobScripts.Read("prepare-host.sh"),
                NodeId = node.Id,
                User = "0:0",
                Mounts = [HostProbe.Root(readOnly: false)],
                Environment = new Dictionary<string, string>
                {
                    ["HAPG_CLUSTER"] = cluster,
                    ["HAPG_DIRECTORIES"] = string.Join(' ', directories),
                    ["HAPG_RECOGNIZED"] = string.Join(' ', recognized),
                },
            },
            cancel
        );
        if (!result.Succeeded)
            throw new DeployException(
                ExitCode.Failed,
                $"Could not prepare node {node.Hostname}: {result.Error}.",
                "Run 'setup' again to resume."
            );
    }
}
