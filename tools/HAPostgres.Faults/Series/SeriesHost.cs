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
                $"{Name} does not have exactly one container of {service}"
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
    /// <remarks>As soon as the managers have a leader: one that returns makes them elect anew, up to half a minute later.</remarks>
    public Task Replace(string service) =>
        LabCluster.Until(
            async () => IsAccepted(await Lab.Docker(Name, "service", "update", "--force", "--detach", $"{Topology.Name}_{service}")),
            $"{service} cannot be replaced: the swarm's managers have no leader"
        );

    /// <returns>False where the managers have no leader.</returns>
    /// <exception cref="InvalidOperationException">The command failed for another reason.</exception>
    internal static bool IsAccepted(ShellResult result)
    {
        if (result.ExitCode != 0 && result.Output.Contains("The swarm does not have a leader", StringComparison.Ordinal))
            return false;
        result.Succeeded();
        return true;
    }

    /// <summary>Ends every pause; Swarm may have replaced what was frozen.</summary>
    public async Task Thaw()
    {
        string paused = (await Lab.Docker(Name, "ps", "--quiet", "--filter", "status=paused")).Succeeded().Output;
        foreach (string container in paused.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            (await Lab.Docker(Name, "unpause", container)).Succeeded();
    }
}
