using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Artifacts.Stack;

/// <summary>Reads a backup repository of the cluster that this one follows. It keeps nothing, and runs on any host.</summary>
internal static class UpstreamService
{
    /// <summary>One process for each file that is read at the same time, for each member, and a shell.</summary>
    private const int Pids = 256;

    public static ComposeService Of(ClusterTopology topology, UpstreamRepository upstream, ConfigFile config)
    {
        var networks = ServiceParts.Named(topology, upstream.Source.Name, topology.Networks.Internal);
        networks.Add(ServiceNames.RepositoryNetwork, new());
        return new()
        {
            Image = topology.Patroni.Image,
            Hostname = upstream.Source.Name,
            Command = ["upstream-repository"],
            Init = true,
            Environment = new() { ["HAPG_REPOSITORY"] = upstream.Source.Name, ["HAPG_REPOSITORY_NUMBER"] = "1" },
            Networks = networks,
            Configs = [ServiceParts.Mount(config)],
            Secrets =
            [
                .. ServiceParts
                    .Secrets(topology, ServiceRole.Backup, upstream.Source.Name)
                    .Where(static s => s.Target != "monitor_password"),
            ],
            Volumes = [ServiceParts.Scratch("/tmp"), UsageRecords.Mount],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.Healthcheck(patience: Duration.FromSeconds(60), start: Duration.FromSeconds(60)),
            Logging = ServiceParts.Logging(topology),
            Deploy = ServiceParts.Anywhere($"{topology.LabelPrefix}repository", upstream.Resources, Pids),
        };
    }
}
