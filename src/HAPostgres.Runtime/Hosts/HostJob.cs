using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Jobs that run as root on one node, with the node's file system mounted.</summary>
internal static class HostJob
{
    public static SwarmJob Create(string purpose, string image, SwarmNode node, string script, bool readOnly = true) =>
        new()
        {
            Purpose = purpose,
            Image = image,
            Script = script,
            NodeId = node.Id,
            User = "0:0",
            Mounts = [HostProbe.Root(readOnly)],
        };
}
