using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Jobs that run as root on one node, with the node's file system mounted.</summary>
internal static class HostJob
{
    public static SwarmJob On(SwarmNode node, bool readOnly = true) =>
        new()
        {
            NodeId = node.Id,
            User = "0:0",
            Mounts =
            [
                new()
                {
                    Type = "bind",
                    Source = "/",
                    Target = "/host",
                    ReadOnly = readOnly,
                },
            ],
        };
}
