using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Artifacts.Stack;

/// <summary>
/// Serves the status page from the files of <see cref="StatusCollectorService"/>, without privileges or secrets. The proxy of its host,
/// which has TLS and a login, connects to it through a unix socket.
/// </summary>
internal static class StatusService
{
    /// <summary>Of hapg.</summary>
    public const string Command = "status-server";

    public const string Socket = $"{ProxySocket.Directory}/status.sock";

    /// <summary>Of the container's loopback interface.</summary>
    public const int Port = 7080;

    public static ComposeService Of(ClusterTopology topology, ServiceTopology page) =>
        new()
        {
            Image = page.Image,
            Command = [Command],
            // It needs no network, but a service without one would join the engine's default bridge.
            Networks = new() { [topology.Networks.Backend] = new() },
            Secrets = [],
            Volumes =
            [
                StatusCollectorService.Files,
                ComposeMount.Volume(ServiceNames.ProxySocketVolume, ProxySocket.Directory),
                ServiceParts.Scratch("/tmp"),
                UsageRecords.Mount,
            ],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.RareHealthcheck(start: Duration.FromSeconds(60)) with
            {
                Test =
                [
                    "CMD",
                    "bash",
                    "-c",
                    FormattableString.Invariant($"record-usage {ServiceNames.Status}; : </dev/tcp/127.0.0.1/{Port}"),
                ],
            },
            Logging = ServiceParts.Logging(topology),
            Deploy = StatusCollectorService.OnManagersWithProxy(topology, page),
        };
}
