using System.Globalization;
using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Artifacts.Stack;

/// <summary>The pooler on every host that has one.</summary>
internal static class PgBouncerService
{
    /// <summary>As whom a pooler reaches the leader; every member's certificate is valid for it. No name server knows it.</summary>
    public static string LeaderName(ClusterTopology topology) => $"leader.{topology.Domain}";

    /// <summary>The name that a pooler maps to the import service until the cutover, and then to the leader.</summary>
    public static string ImportName(ClusterTopology topology) => $"{ServiceNames.Import}.{topology.Domain}";

    public static ComposeService Of(ClusterTopology topology, ConfigFiles configs)
    {
        PgBouncerTopology pool = topology.PgBouncer;
        int servers = new PoolerLimits(topology).Total;
        return new()
        {
            Image = pool.Image,
            Hostname = topology.Monitoring is null ? null : MetricsService.PoolerOfThisHost,
            Environment = new()
            {
                ["HAPG_MAX_PER_SOURCE"] = pool.MaxConnectionsPerSource.ToString(CultureInfo.InvariantCulture),
                ["HAPG_MAX_SERVER_CONNECTIONS"] = servers.ToString(CultureInfo.InvariantCulture),
            },
            Networks = new()
            {
                [topology.Networks.Application] = new() { Aliases = [$"{ServiceNames.PgBouncer}.{topology.Domain}"] },
                [topology.Networks.Backend] = new(),
            },
            Ports = pool.Unpublished ? [] : [ServiceParts.Port(ContainerPorts.Pool, pool.Port)],
            Configs = [ServiceParts.Mount(configs.PgBouncer)],
            Secrets = ServiceParts.Secrets(topology, ServiceRole.PgBouncer),
            Volumes =
            [
                ComposeMount.Volume(ServiceNames.ProxySocketVolume, ProxySocket.Directory),
                // The file with the pooler's password is here.
                ServiceParts.Scratch("/run/pgbouncer"),
                ServiceParts.Scratch("/tmp"),
                UsageRecords.Mount,
            ],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            Sysctls = ServiceParts.DeadPeerTimeout,
            Ulimits = ServiceParts.OpenFiles(pool.MaxClientConnections + servers + 1024),
            // SIGINT waits until every server connection is released. In session pooling that is when the client leaves, which may be
            // never: SIGQUIT ends at once, and clients reconnect to the pooler of another host.
            StopSignal = topology.PoolsSessions ? "SIGQUIT" : "SIGINT",
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.Healthcheck(patience: Duration.FromSeconds(30), start: Duration.FromSeconds(30)),
            Logging = ServiceParts.Logging(topology),
            Deploy = ServiceParts.OnEvery($"{topology.LabelPrefix}pgbouncer", pool.Resources, ServiceParts.ProxyPids),
        };
    }
}
