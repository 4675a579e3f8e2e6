using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Swarm gives no DNS name to a task that starts while its managers elect a leader.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class NamelessTaskTests(DeployedCluster cluster)
{
    /// <summary>Against hanging; no measurement.</summary>
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(4);

    private Lab Lab => cluster.Swarm.Lab;

    [Fact]
    public async Task Every_task_finds_its_own_name()
    {
        foreach (string host in cluster.Topology.Hosts.Select(static h => h.Name))
        {
            string[] containers = (await Lab.Docker(host, "ps", "--format", "{{.Names}}", "--filter", $"name=^{cluster.Topology.Name}_"))
                .Succeeded()
                .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            Assert.NotEmpty(containers);
            foreach (string container in containers)
                await LabCluster.Until(() => KnowsItsName(host, container), $"{container} does not find its name");
        }
    }

    [LongFact]
    public async Task A_member_that_starts_during_an_election_of_the_managers_is_replaced_and_streams_again()
    {
        string leaderHost = await cluster.LeaderHost();
        PatroniMember member = cluster.Topology.Patroni.Members.First(m => m.Host != leaderHost);
        string service = $"{cluster.Topology.Name}_{member.Name}";
        string first = await Lab.Container(member.Host, service);

        // The next container is not healthy until it has the lock on the data directory.
        (await Lab.Exec(member.Host, "touch", "/run/hold")).Succeeded();
        Task<ShellResult> held = Lab.Exec(
            member.Host,
            "flock",
            member.DataDirectory,
            "sh",
            "-c",
            "while [ -e /run/hold ]; do sleep 0.2; done"
        );
        string nameless;
        try
        {
            (await Lab.Docker(member.Host, "kill", first)).Succeeded();
            nameless = await Successor(member.Host, service, first);
            await Elect();
            await LabCluster.Until(async () => await RunsForSwarm(service), "Swarm still waits for the health of the task");
        }
        finally
        {
            (await Lab.Exec(member.Host, "rm", "/run/hold")).Succeeded();
            (await held).Succeeded();
        }
        DateTime released = DateTime.UtcNow;

        string named = await Successor(member.Host, service, nameless);

        Measured.Note($"a member without a name was replaced after {(DateTime.UtcNow - released).TotalSeconds:0} s");
        string log = (await Lab.Docker(member.Host, "logs", nameless)).Succeeded().Output;
        Assert.Contains("not registered in Swarm DNS", log, StringComparison.Ordinal);
        await LabCluster.Until(() => KnowsItsName(member.Host, named), "the next task has no name either");
        await cluster.WaitUntilHealthy(s_bound);
        await cluster.WaitUntilHostsAreBack(s_bound);
        Assert.Equal(leaderHost, await cluster.LeaderHost());
    }

    private async Task<bool> KnowsItsName(string host, string container) =>
        (await Lab.Docker(host, "exec", container, "test", "-e", "/dev/shm/hapostgres-name-known")).ExitCode == 0;

    private async Task<bool> RunsForSwarm(string service) =>
        await Lab.Docker("node1", "service", "ps", "--filter", "desired-state=running", "--format", "{{.CurrentState}}", service)
            is { ExitCode: 0 } task
        && task.Output.StartsWith("Running", StringComparison.Ordinal);

    private async Task<string> Successor(string host, string service, string container)
    {
        string[] found = [];
        await LabCluster.Until(
            async () => (found = await Lab.Containers(host, service)) is [string one] && one != container,
            $"the container of {service} is not replaced"
        );
        return found[0];
    }

    /// <summary>The leader of the managers becomes a worker, and a manager again.</summary>
    private async Task Elect()
    {
        string leader = (await Managers("node1")).Single(static m => m.EndsWith(" Leader", StringComparison.Ordinal)).Split(' ')[0];
        string other = cluster.Topology.Hosts.First(h => h.Name != leader).Name;
        (await Lab.Docker(other, "node", "demote", leader)).Succeeded();
        await LabCluster.Until(
            async () => (await Lab.Docker(leader, "info", "--format", "{{.Swarm.ControlAvailable}}")).Output.Trim() == "false",
            $"{leader} stays a manager"
        );
        await LabCluster.Until(async () => await Managers(other) is [_, _], "the others elect no leader");
        (await Lab.Docker(other, "node", "promote", leader)).Succeeded();
        await LabCluster.Until(async () => await Managers(leader) is [_, _, _], $"{leader} is no manager again");
    }

    /// <summary>Those that lead or can be reached; none where the host cannot tell.</summary>
    private async Task<string[]> Managers(string host) =>
        [
            .. (await Lab.Docker(host, "node", "ls", "--format", "{{.Hostname}} {{.ManagerStatus}}"))
                .Output.Split('\n')
                .Where(static l => l.Split(' ') is [_, "Leader" or "Reachable"]),
        ];
}
