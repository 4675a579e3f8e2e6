using HAPostgres.Cluster;

namespace HAPostgres.Faults.Series;

/// <summary>A host of the lab as it is by now: what breaks one after the other finds other containers each time.</summary>
/// <param name="Leader">The host that was last seen with the leader.</param>
internal sealed record SeriesHost(Lab Lab, ClusterTopology Topology, string Name, string Leader)
{
    /// <summary>About 55 MB in eight seconds. A slowed replica needs three minutes for that amount.</summary>
    private const string BulkLoad =
        "CREATE TABLE bulk AS SELECT repeat(md5(i::text), 10), CASE WHEN i % 10000 = 0 THEN pg_sleep(0.5)::text END AS pause "
        + "FROM generate_series(1, 150000) i";

    public string PatroniMember => Topology.Patroni.Members.Single(m => m.Host == Name).Name;

    public string EtcdMember => Topology.Etcd.Members.Single(m => m.Host == Name).Name;

    public Task Docker(string command, string service) => WithContainer(service, container => Lab.Docker(Name, command, container));

    /// <summary>Lets Swarm start another task of a service, at another address.</summary>
    public Task Replace(string service) => Update(service, "--force");

    /// <summary>Stops the member halfway through a bulk load on the leader.</summary>
    public async Task StopDuringLoad()
    {
        SeriesHost leader = this with { Name = Leader };
        string[] psql = ["psql", "-U", "postgres", "-qc", "DROP TABLE IF EXISTS bulk", "-c", BulkLoad];
        await leader.WithContainer(leader.PatroniMember, container => Lab.Docker(Leader, ["exec", "--detach", container, .. psql]));
        await Task.Delay(TimeSpan.FromSeconds(4));
        await Update(PatroniMember, "--replicas=0");
    }

    public Task StartMember() => Update(PatroniMember, "--replicas=1");

    /// <summary>Limits the rate at which the member receives WAL. The rule ends with the container.</summary>
    public Task SlowReplication() =>
        Iptables(
            $"-A INPUT ! -i lo -p tcp --sport {Topology.Postgres.Port} -m hashlimit --hashlimit-name wal --hashlimit-above 300kb/s -j DROP"
        );

    public Task FreeReplication() => Iptables("-F INPUT");

    /// <summary>Runs in the network namespace of the member's container.</summary>
    private Task Iptables(string arguments) => WithContainer(PatroniMember, async container =>
        {
            ShellResult process = await Lab.Docker(Name, "inspect", "--format", "{{.State.Pid}}", container);
            return process.ExitCode != 0
                ? process
                : await Lab.Exec(
                    Name,
                    ["nsenter", $"--net=/proc/{process.Output.Trim()}/ns/net", "iptables", "--wait", .. arguments.Split(' ')]
                );
        });

    /// <summary>
    /// A command for the container of a service, as soon as there is one: Swarm may just be starting it, or ending the one before.
    /// </summary>
    private async Task WithContainer(string service, Func<string, Task<ShellResult>> command)
    {
        while (true)
        {
            string[] found = [];
            await LabCluster.Until(
                async () => (found = await ContainersAsync()) is [_],
                $"{Name} does not have exactly one container of {service}"
            );
            ShellResult result = await command(found[0]);
            if (result.ExitCode != 0 && !(await ContainersAsync()).Contains(found[0]))
                continue;
            result.Succeeded();
            return;
        }

        Task<string[]> ContainersAsync() => Lab.Containers(Name, $"{Topology.Name}_{service}");
    }

    /// <remarks>As soon as the managers have a leader: one that returns makes them elect anew, up to half a minute later.</remarks>
    private Task Update(string service, string option) =>
        LabCluster.Until(
            async () => IsAccepted(await Lab.Docker(Name, "service", "update", option, "--detach", $"{Topology.Name}_{service}")),
            $"{service} cannot be updated: the swarm's managers have no leader"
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
