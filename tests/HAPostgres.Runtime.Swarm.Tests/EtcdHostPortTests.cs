using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Members of etcd that are reached by their hosts' addresses, too.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class EtcdHostPortTests(DeployedCluster cluster) : RolloutOnDeployedCluster(cluster)
{
    private static readonly (string, string) s_published = ("\"etcd\": {", "\"etcd\": { \"hostPort\": 2390,");

    /// <summary>The overlay network between the hosts' containers of etcd is cut, as Swarm leaves it after a cut between hosts.</summary>
    [LongFact]
    public async Task A_running_cluster_gets_the_port_needs_no_overlay_for_etcd_and_gives_it_back()
    {
        using ArtifactsVariant published = ExampleSwarm.Variant(s_published);
        await using MeasuringWriter writer = await MeasuringWriter.Start(Pool);

        (await DeployAsync(published)).Succeeded();
        await NoChangeAsync(published);
        Assert.Equal(3, Count(await MembersAsync(), "_host."));
        Note("a port for etcd's members", writer);

        await CutOverlayAsync("-I");
        try
        {
            // Longer than a connection lives of which no packet is confirmed.
            await Task.Delay(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);
            await UntilEtcdIsHealthy();
        }
        finally
        {
            await CutOverlayAsync("-D");
        }

        (await Cluster.Swarm.Deploy("deploy", "--yes")).Succeeded();
        Assert.Equal(0, Count(await MembersAsync(), "_host."));
        Note("and without it", writer);
        await writer.Stop();
        Assert.Empty(await writer.LostRows(Primary));
    }

    private static int Count(string text, string part) => text.Split(part).Length - 1;

    /// <summary>Peers talk to port 2380 of each other's containers; by way of a host the packets come from its gateway.</summary>
    private async Task CutOverlayAsync(string action)
    {
        foreach (EtcdMember member in Cluster.Topology.Etcd.Members)
        {
            string container = await ContainerAsync(member);
            string[] inspect = ["inspect", "--format", "{{.State.Pid}}", container];
            string process = (await Cluster.Swarm.Lab.Docker(member.Host, inspect)).Succeeded().Output.Trim();
            // The internal network is the one of the container's own full name.
            string script = $"""
                address=$(getent hosts {member.Name}.{Cluster.Topology.Domain} | cut -d ' ' -f 1)
                echo "$address"
                """;
            string address = (await Cluster.Swarm.Lab.Docker(member.Host, "exec", container, "bash", "-c", script))
                .Succeeded()
                .Output.Trim();
            string[] rule = ["nsenter", "--target", process, "--net", "iptables", "--wait", action, "INPUT", "-d", address, "-p", "tcp"];
            (await Cluster.Swarm.Lab.Exec(member.Host, [.. rule, "--dport", "2380", "-j", "DROP"])).Succeeded();
        }
    }

    private async Task UntilEtcdIsHealthy()
    {
        foreach (EtcdMember member in Cluster.Topology.Etcd.Members)
            await LabCluster.Until(
                async () => (await EtcdctlAsync(member, "endpoint", "health")).ExitCode == 0,
                $"{member.Name} finds no quorum by the hosts' addresses"
            );
    }

    private async Task<string> MembersAsync() =>
        (await EtcdctlAsync(Cluster.Topology.Etcd.Members[0], "member", "list")).Succeeded().Output;

    private async Task<ShellResult> EtcdctlAsync(EtcdMember member, params string[] arguments) =>
        await Cluster.Swarm.Lab.Docker(
            member.Host,
            ["exec", await ContainerAsync(member), "/usr/local/bin/entrypoint", "etcdctl", .. arguments]
        );

    private Task<string> ContainerAsync(EtcdMember member) =>
        Cluster.Swarm.Lab.Container(member.Host, $"{Cluster.Topology.Name}_{member.Name}");
}
