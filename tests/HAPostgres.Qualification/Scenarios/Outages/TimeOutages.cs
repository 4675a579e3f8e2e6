using HAPostgres.InMemory;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Qualification.Scenarios;

internal sealed class CertificatesExpired() : Outage("The certificates have expired")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await Expiration.Reach(cluster, withCa: false);
        await cluster.Bash("for host in $hosts; do member $host healthcheck; done");
        await Repair(cluster, "certificates: etcd.crt.* expired on");
    }
}

internal sealed class CaExpired() : Outage("The CA has expired")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await Expiration.Reach(cluster, withCa: true);
        await Repair(cluster, "certificates: ca.crt expired on");
    }
}

/// <summary>That release's health check fails with expired certificates, so the repair needs the checkout's images.</summary>
internal sealed class OneYearCertificatesExpired() : Outage("The one-year certificates of an earlier release have expired")
{
    public override Origin Needs => new("aade93c3");

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.UseRelease(null);
        await cluster.Bash($"for host in $hosts node4; do on $host docker image rm {cluster.Topology.Patroni.Image}; done");
        await Expiration.Reach(cluster, withCa: false);
        await cluster.Bash("await '[[ $(docker stack services orders | grep --count _patroni-.*0/1) == 3 ]]'; enable_ssh");
        await Repair(cluster, "certificates: etcd.crt.* expired on", options: OverSsh, shell: WithBuildEngine);
    }
}

internal sealed class ClockAhead() : Outage("A host's clock is a day ahead", "hapg restart --poolers", "Correct the clock.")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            clock node2 +1d
            on node2 sh -c 'docker stop $(docker ps --quiet)'
            await 'hapg switchover --to patroni-node2 --yes || member node1 patronictl list | grep node2.*Leader.*running'
            """
        );
        await Repair(cluster, "node2: the clock is .* ahead", "clock node2 +0");
    }
}

/// <summary>etcd, HAProxy and this process keep the real time, so the certificates also become five years older.</summary>
internal sealed class FiveYearsLater : Scenario
{
    private const int Days = 1827;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash($"for host in $hosts; do clock $host +{Days}d; done; docker stack ps --quiet orders >$work/tasks");
        await Expiration.Set(cluster, withCa: true, static end => end.AddDays(-Days));
        await cluster.Bash("await '! docker stack ps --quiet --filter desired-state=running orders | grep --file $work/tasks'");
        await cluster.WaitForRecovery();
        string year = $"{DateTime.UtcNow.AddDays(Days).Year}";
        Assert.StartsWith(year, await cluster.Psql("postgres", "SELECT current_date"), StringComparison.Ordinal);

        await cluster.FindLeader();
        await cluster.Writer.WaitForRows(5);
        int timeline = cluster.Writer.Timeline;
        await cluster.Bash(
            """
            on $leader docker pause $(container $leader)
            await 'member $(other $leader) patronictl list | grep Leader.*running | grep --invert-match $leader'
            on $leader docker kill $(container $leader)
            """
        );
        await cluster.WaitForRecovery(after: timeline);

        // The scheduled backup is five years overdue, so it starts by itself and blocks a manual backup.
        await cluster.Bash($"await 'hapg backups | grep --extended-regexp {year}[0-9-]+F'");
        Assert.Matches($@"{year}\d{{4}}-\d{{6}}F", await cluster.Hapg("backup", "--full"));
    }
}

internal static class Expiration
{
    /// <summary>Restarts the services with certificates that are valid for one more minute, and waits for that minute.</summary>
    public static async Task Reach(LiveCluster cluster, bool withCa)
    {
        TimeSpan left = TimeSpan.FromMinutes(1);
        await Set(cluster, withCa, _ => DateTimeOffset.UtcNow + left);
        await Task.Delay(left);
    }

    public static async Task Set(LiveCluster cluster, bool withCa, Func<DateTimeOffset, DateTimeOffset> end)
    {
        using SwarmClient swarm = await SwarmClient.ConnectAsync(cluster.Lab.EngineOf("node1"), CancellationToken.None);
        await CertificateEnd.DeployAsync(swarm, cluster.Topology, Path.Combine(ExampleSwarm.Secrets, "tls"), withCa, end);
    }
}
