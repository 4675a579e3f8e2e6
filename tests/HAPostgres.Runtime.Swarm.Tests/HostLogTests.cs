using System.Globalization;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>After lost packets a manager may refuse every log of a host that is ready, for as long as its engine runs.</summary>
[Collection(EmptySwarm.Collection)]
public sealed class HostLogTests(EmptySwarm empty)
{
    private const string Host = "node3";
    private const string Service = "written";

    private static readonly string[] s_managers = ["node1", "node2"];
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(2);

    private Lab Lab => empty.Swarm.Lab;

    [LongFact]
    public async Task Setup_reads_a_hosts_answer_although_the_manager_refuses_its_logs()
    {
        // A worker: the engine of a manager talks to itself.
        (await Lab.Docker("node1", "node", "demote", Host)).Succeeded();
        try
        {
            await WriteOnTheHost();
            await Until("refused its logs", async () =>
            {
                await LoseTheFirstOfTwoConnections();
                return (await Lab.Docker("node1", "service", "logs", Service)).Output.Contains(
                    "is not available",
                    StringComparison.Ordinal
                );
            });

            (await empty.Swarm.Deploy("setup", "--yes")).Succeeded();
        }
        finally
        {
            await Lab.Docker("node1", "service", "rm", Service);
            // Its engine connects anew.
            (await Lab.Docker("node1", "node", "promote", Host)).Succeeded();
            await Until("a manager again", async () =>
                (await Lab.Docker(Host, "info", "--format", "{{.Swarm.ControlAvailable}}")).Output.Trim() == "true"
            );
        }
    }

    /// <summary>
    /// The packets of a connection are dropped until the engine has given it up and made another, and let through again: the manager sees
    /// the end of the first one after the begin of the second.
    /// </summary>
    private async Task LoseTheFirstOfTwoConnections()
    {
        await Until("connected once", async () => (await Accepted()).Count == 1);
        (string Manager, int Port) first = (await Accepted())[0];
        string[] rule = [.. $"INPUT -p tcp -s {Lab.AddressOf(Host)} --sport {first.Port} --dport 2377 -j DROP".Split(' ')];
        (await Lab.Exec(first.Manager, ["iptables", "-I", .. rule])).Succeeded();
        try
        {
            // Some seconds after its demotion the host also connects for a moment to get a certificate, and keeps the first connection:
            // where that one was lost instead, the logs are still there, and the next connection is lost.
            await Until("rid of its first connection", async () => !(await Connections(Host, "dport")).Contains($":{first.Port} "));
            await Until("connected a second time", async () => (await Accepted()).Any(c => c != first));
        }
        finally
        {
            (await Lab.Exec(first.Manager, ["iptables", "-D", .. rule])).Succeeded();
        }
        await Until("seen to have left its first connection", async () => !(await Accepted()).Contains(first));
    }

    /// <summary>The host's connections as the managers see them.</summary>
    private async Task<IReadOnlyList<(string Manager, int Port)>> Accepted()
    {
        List<(string, int)> found = [];
        foreach (string manager in s_managers)
            found.AddRange(
                (await Connections(manager, "sport"))
                    .Split('\n')
                    .Where(l => l.Contains(Lab.AddressOf(Host), StringComparison.Ordinal))
                    .Select(l => (manager, int.Parse(l.TrimEnd().AsSpan(l.TrimEnd().LastIndexOf(':') + 1), CultureInfo.InvariantCulture)))
            );
        return found;
    }

    /// <summary>The established connections of a host that have the port of the managers on one side.</summary>
    private async Task<string> Connections(string host, string side) =>
        (await Lab.Exec(host, ["ss", "-H", "-t", "-n", "state", "established", $"( {side} = :2377 )"])).Succeeded().Output;

    private async Task WriteOnTheHost()
    {
        string[] options = ["--detach", "--name", Service, "--restart-condition", "none", "--constraint", $"node.hostname=={Host}"];
        string image = empty.Swarm.Topology.HAProxy.Image;
        (await Lab.Docker("node1", ["service", "create", .. options, "--entrypoint", "echo", image, "something"])).Succeeded();
        await Until("done with the service", async () =>
            (await Lab.Docker("node1", "service", "ps", "--format", "{{.CurrentState}}", Service)).Output.StartsWith(
                "Complete",
                StringComparison.Ordinal
            )
        );
    }

    private static async Task Until(string what, Func<Task<bool>> condition)
    {
        DateTime end = DateTime.UtcNow + s_limit;
        while (!await condition())
        {
            Assert.True(DateTime.UtcNow < end, $"{Host} was not {what} within {s_limit.TotalMinutes:0} minutes");
            await Task.Delay(500);
        }
    }
}
