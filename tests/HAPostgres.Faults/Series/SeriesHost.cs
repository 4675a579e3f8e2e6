using HAPostgres.Cluster;

namespace HAPostgres.Faults.Series;

/// <summary>A host of the lab as it is by now: what breaks one after the other finds other containers each time.</summary>
internal sealed record SeriesHost(Lab Lab, ClusterTopology Topology, string Name)
{
    public string PatroniMember => Topology.Patroni.Members.Single(m => m.Host == Name).Name;

    public string EtcdMember => Topology.Etcd.Members.Single(m => m.Host == Name).Name;

    /// <summary>
    /// A command for the container of a service, as soon as there is one: Swarm may just be starting it, or ending the one before.
    /// </summary>
    public async Task Docker(string command, string service)
    {
        while (true)
        {
            string[] found = [];
            await LabCluster.Until(
                async () => (found = await ContainersAsync()) is [_],
                $"{Name} has not exactly one container of {service}"
            );
            ShellResult result = await Lab.Docker(Name, command, found[0]);
            if (result.ExitCode != 0 && !(await ContainersAsync()).Contains(found[0]))
                continue;
            result.Succeeded();
            return;
        }

        Task<string[]> ContainersAsync() => Lab.Containers(Name, $"{Topology.Name}_{service}");
    }

    /// <summary>Lets Swarm start another task of a service, at another address.</summary>
    public async Task Replace(string service) =>
        (await Lab.Docker(Name, "service", "update", "--force", "--detach", $"{Topology.Name}_{service}")).Succeeded();

    /// <summary>Ends every pause; Swarm may have replaced what was frozen.</summary>
    public async Task Thaw()
    {
        string paused = (await Lab.Docker(Name, "ps", "--quiet", "--filter", "status=paused")).Succeeded().Output;
        foreach (string container in paused.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            (await Lab.Docker(Name, "unpause", container)).Succeeded();
    }
}
