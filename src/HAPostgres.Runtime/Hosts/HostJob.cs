using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Jobs that run as root on one node, with the node's file system mounted.</summary>
internal static class HostJob
{
    /// <summary>Reading the packet filter requires the host's network and the capability to administer it.</summary>
    public static SwarmJob Inspection(SwarmNode node, string image) =>
        On(node) with
        {
            Image = image,
            Networks = ["host"],
            Capabilities = ["CAP_NET_ADMIN"],
        };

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
