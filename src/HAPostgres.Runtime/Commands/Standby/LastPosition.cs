using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands.Standby;

/// <summary>Where the WAL of a leader ends that was stopped, by its own control file.</summary>
internal static class LastPosition
{
    /// <returns>The begin of its last record, the shutdown's checkpoint, in bytes since the begin of all WAL.</returns>
    /// <exception cref="DeployException">It did not stop cleanly, or its host does not answer.</exception>
    public static async Task<long> ReadAsync(CommandContext context, string name, CancellationToken cancel)
    {
        PatroniMember member = context.Topology.Patroni.Members.First(m => m.Name == name);
        ContainerSpec container = await BackupProbe.ContainerAsync(context, name, cancel);
        SwarmNode node = await BackupProbe.NodeAsync(context, "patroni", member.Host, cancel);
        SwarmJobResult result = await context.Jobs.RunAsync(
            new SwarmJob
            {
                Purpose = "last-position",
                Image = container.Image ?? context.Topology.Patroni.Image,
                Script = SwarmJobScripts.Read("last-position.sh"),
                NodeId = node.Id,
                Mounts = [.. (container.Mounts ?? []).Where(static m => m.Target == "/var/lib/postgresql")],
            },
            cancel
        );
        return result is { Succeeded: true, Lines: [var position] }
            ? long.Parse(position, CultureInfo.InvariantCulture)
            : throw new DeployException(
                ExitCode.Failed,
                $"The final WAL position of {name} could not be read: {result.Error}. The cluster is restarting and will accept "
                    + "writes again.",
                $"Check the PostgreSQL shutdown in 'logs {name}', then run 'demote' again."
            );
    }
}
